/** Reduces one run of a path to its failures, in a form that can be compared with those of another run. */

import { entryOf } from '../../../../impl/primitives/entries.ts';
import { fieldsOf } from '../../../facts/data-fields.ts';
import type { StepRun } from '../../../facts/steps.ts';
import { isAboutSteps, stepOfWitness } from '../../../facts/violation-step.ts';
import { describeStep, phaseOf } from '../../../model/plans/steps.ts';
import type { Phase } from '../../../model/plans/upgrade-phases.ts';
import type { RunLogs } from '../../../model/recorded/run-logs.ts';
import { evidenceOf, titleOf } from '../../../model/results/harm.ts';
import type { Witness } from '../../../model/verdict.ts';
import type { CheckedRun } from '../../runner/arm.ts';

export interface Failure {
  /** What found it: a checkpoint, `no-crash`, the checker of another property, or the step that ended the run. */
  readonly source: 'checkpoint' | 'crash' | 'property' | 'step';
  readonly form: string;
  /** Undefined before the first upgrade. */
  readonly phase: Phase | undefined;
  /** How many steps came before its own. */
  readonly position: number;
  readonly step: string;
  readonly text: string;
  /** As in a checkpoint's failure. */
  readonly fraction: number;
  readonly evidence: readonly string[];
}

export interface PathRun {
  /** In the order of their steps. */
  readonly failures: readonly Failure[];
  /** The position of the step that ended the run early, or Infinity. */
  readonly stoppedAt: number;
  /** That step was a checkpoint, and got as far as reading the earlier values. */
  readonly hasReadAtStop: boolean;
  /** The number of its planned steps, which is also the position of its final checks. */
  readonly length: number;
  /** The phases that it began. */
  readonly phases: ReadonlyMap<Phase, PhaseCounts>;
  /** The properties that lack evidence. */
  readonly unknown: readonly string[];
  readonly logs?: RunLogs | undefined;
}

export interface PhaseCounts {
  isComplete: boolean;
  checkpoints: number;
  expected: number;
  found: number;
}

export function pathRunOf({ verdict, context }: CheckedRun): PathRun {
  const { begun, stoppedAt: stop, planned } = context.facts.steps;
  const placeOf = (run: StepRun | undefined) => ({
    phase: (run ?? begun.at(-1))?.phase,
    position: run ? planned.indexOf(run.step) : planned.length,
    step: run ? describeStep(run.step) : 'the final checks',
  });
  const ofCheckpoints = begun.flatMap((run) =>
    (run.end?.checkpoint?.failures ?? []).map(
      (failure): Failure => ({ ...failure, ...placeOf(run), source: 'checkpoint', evidence: [] }),
    ),
  );
  const ofProperties = verdict.properties
    .filter((result) => result.verdict === 'invalid' && !isAboutSteps(result))
    .flatMap((result) =>
      (result.forms ?? [{ form: '', witness: result.witness }]).map(({ form, witness }): Failure => {
        const found = { ...placeOf(stepOfWitness(context, witness)), fraction: 1 };
        const evidence = evidenceOf(witness);
        if (result.name !== 'no-crash') {
          const text = `${titleOf(result)} (${result.name})`;
          return { ...found, source: 'property', form: `${result.name} ${form}`, text, evidence };
        }
        const text = describeCrash(context, form, witness);
        // Whether a process responds before it crashes is a matter of timing.
        return { ...found, source: 'crash', form: form === 'at-shutdown' ? form : 'crash', text, evidence };
      }),
    );
  const isExplained = ofProperties.some(({ form }) => form === 'crash');
  const ofStop: Failure[] =
    stop === undefined || isExplained
      ? []
      : [{ ...placeOf(stop), source: 'step', form: 'step', text: `${stop.end.reason}`, fraction: 1, evidence: [] }];
  const stoppedAt = stop ? placeOf(stop).position : Infinity;
  return {
    failures: [...ofStop, ...ofCheckpoints, ...ofProperties].sort((a, b) => a.position - b.position),
    stoppedAt,
    hasReadAtStop: (stop?.end.checkpoint?.expected ?? 0) > 0,
    length: planned.length,
    phases: countByPhase(begun, [stop?.phase, ...planned.slice(stoppedAt).map(phaseOf)]),
    unknown: verdict.properties.flatMap(({ name, verdict }) => (verdict === 'unknown' ? name : [])),
  };
}

function describeCrash({ timeline }: CheckedRun['context'], form: string, witness: Witness | undefined): string {
  const { member, time } = fieldsOf(witness?.lines[0]);
  const ended = timeline.versions.processes.get(String(member))?.find(({ until }) => until === time);
  const verb = form === 'at-start' ? 'could not start' : form === 'at-shutdown' ? 'crashed as it stopped' : 'crashed';
  return `${member}${ended ? ` (${ended.version})` : ''} ${verb}`;
}

function countByPhase(begun: readonly StepRun[], incomplete: readonly (Phase | undefined)[]): PathRun['phases'] {
  const phases = new Map<Phase, PhaseCounts>();
  for (const { phase, end } of begun) {
    if (phase === undefined) continue;
    const isComplete = !incomplete.includes(phase);
    const counts = entryOf(phases, phase, () => ({ isComplete, checkpoints: 0, expected: 0, found: 0 }));
    if (end?.checkpoint === undefined) continue;
    counts.checkpoints++;
    counts.expected += end.checkpoint.expected;
    counts.found += end.checkpoint.found;
  }
  return phases;
}
