/** Lays out the YAML that `init` generates. */
import { type Document, isMap, isSeq, visit, type YAMLMap } from 'yaml';

/** A list takes one line, except for steps, which take one each. */
export function layOut(document: Document): void {
  visit(document, { Seq: (_, list) => void Object.assign(list, { flow: true }) });
  visit(document, { Map: (_, map) => (map.has('upgradePaths') ? layOutUpgrade(map) : layOutSteps(stepsIn(map))) });
}

const stepsIn = (map: YAMLMap): unknown => map.get('steps') ?? map.get('inTurn');

function layOutSteps(steps: unknown): void {
  if (!isSeq(steps)) return;
  steps.flow = false;
  for (const step of steps.items) if (isMap(step)) step.flow = step.items.length > 1 && stepsIn(step) === undefined;
}

function layOutUpgrade(scenario: YAMLMap): void {
  scenario.commentBefore = [
    ' Runs only with --against, and upgrades a cluster from that revision to this one.',
    ' upgradePolicy: {rolling: false, rollback: never} # rollback is always, mixed or never',
  ].join('\n');
  for (const { value } of (scenario.get('upgradePaths') as YAMLMap).items) layOutSteps(value);
}
