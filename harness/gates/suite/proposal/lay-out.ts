/** Lays out the YAML that `init` generates. */
import { type Document, isMap, visit, type YAMLMap, type YAMLSeq } from 'yaml';

/** A list takes one line, except for the steps of an upgrade, which take one each. */
export function layOut(document: Document): void {
  visit(document, { Seq: (_, list) => void Object.assign(list, { flow: true }) });
  visit(document, { Map: (_, map) => (map.has('upgradePaths') ? layOutUpgrade(map) : undefined) });
}

function layOutUpgrade(scenario: YAMLMap): void {
  scenario.commentBefore = ' Runs only with --against, and upgrades a cluster from that revision to this one.';
  scenario.comment = ' upgradePolicy: {rolling: false, rollback: never} # rollback is always, mixed or never';
  for (const { value } of (scenario.get('upgradePaths') as YAMLMap).items) {
    const steps = Object.assign(value as YAMLSeq, { flow: false });
    for (const step of steps.items) if (isMap(step)) step.flow = step.items.length > 1;
  }
}
