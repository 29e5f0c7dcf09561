/** Reduces one run of a path to its failures and measurements. */

import { fieldsOf } from '../../../../domain/facts/data-fields.ts';
import type { StepRun } from '../../../../domain/facts/steps.ts';
import { isAboutSteps, stepOfWitness } from '../../../../domain/facts/violation-step.ts';
import { describeStep, phaseOf } from '../../../../domain/model/plans/steps.ts';
import { PHASES, type Phase } from '../../../../domain/model/plans/upgrade-phases.ts';
import { evidenceOf, titleOf } from '../../../../domain/model/results/harm.ts';
import type { Witness } from '../../../../domain/model/verdict.ts';
import type { Slo } from '../../../../domain/slo/slo-file.ts';
import type { CheckedRun } from '../../runner/arm.ts';
import type { Failure, PathRun, PhaseCounts } from './failure.ts';
import { measureWhileMixed } from './while-mixed.ts';

export function pathRunOf({ verdict, context }: CheckedRun, slos: readonly Slo[]): PathRun {
  const { begun, stoppedAt: stop, planned } = context.facts.steps;
  const placeOf = (run: StepRun | undefined) => ({
    phase: (run ?? begun.at(-1))?.phase,
    position: run ? planned.indexOf(run.step) : planned.length,
    step: run ? describeStep(run.step) : 'the final checks',
  });
  const ofCheckpoints = begun.flatMap((run) =>
    (run.end?.checkpoint?.failures ?? []).map((failure): Failure => {
      // A broadcast may be best-effort. If it is not, its loss also violates a property.
      const mustRecur = failure.form === 'undelivered';
      return { ...failure, ...placeOf(run), source: 'checkpoint', evidence: [], mustRecur };
    }),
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
  const last = stop ?? (verdict.isInterrupted && begun.findLast(({ end }) => end === undefined));
  const stoppedAt = stop || verdict.isInterrupted ? placeOf(last).position : Infinity;
  const mixing = begun.find(({ phase }) => phase !== undefined && PHASES[phase].isRolling);
  return {
    mixed: verdict.isInterrupted ? undefined : mixing && measureWhileMixed(verdict, slos, placeOf(mixing)),
    failures: [...ofStop, ...ofCheckpoints, ...ofProperties].sort((a, b) => a.position - b.position),
    stoppedAt,
    isInterrupted: verdict.isInterrupted,
    hasReadAtStop: (stop?.end.checkpoint?.expected ?? 0) > 0,
    length: planned.length,
    phases: countByPhase(begun, [last?.phase, ...planned.slice(stoppedAt).map(phaseOf)]),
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
    const counts = phases.getOrInsertComputed(phase, () => ({ isComplete, checkpoints: 0, expected: 0, found: 0 }));
    if (end?.checkpoint === undefined) continue;
    counts.checkpoints++;
    counts.expected += end.checkpoint.expected;
    counts.found += end.checkpoint.found;
  }
  return phases;
}
