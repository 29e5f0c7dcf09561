/** Which stored runs are finished, and when one may be reused. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { InvariantError, UserError } from '../../../util/errors.ts';
import { mask } from '../../../util/mask.ts';
import { planForSlos } from '../../app/execution/execute.ts';
import { readText } from '../../app/execution/files.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { recheckStoredRun } from '../../app/execution/stored-run.ts';
import { withFaultCaveats } from '../../app/subjects/subject.ts';
import { removeFile } from '../../host/directories.ts';
import { FILES, MARKERS, writeAtomically } from '../../run/store/store.ts';
import type { Arm, CheckedRun } from './arm.ts';
import { RESUME_HINT } from './resumable-directory.ts';

const identityOf = ({ target, build }: Arm): string => `${target.cluster} ${build}`;

function textIn(directory: string, file: string): string | undefined {
  const path = join(directory, file);
  return existsSync(path) ? readText(path, `the run's ${file}`).replaceAll('\r\n', '\n') : undefined;
}

export const isFinished = (directory: string): boolean => existsSync(join(directory, MARKERS.finished));

/** `planNumber` is for a run that was moved, and so has the plan of another number. */
export function markFinished(arm: Arm, directory: string, planNumber?: number): void {
  const text = `${identityOf(arm)}\n${planNumber === undefined ? '' : `plan ${planNumber}\n`}`;
  if (arm.build !== undefined) writeAtomically(join(directory, MARKERS.finished), text);
}

export function planNumberIn(directory: string): number | undefined {
  const [, number] = /^plan (\d+)$/m.exec(textIn(directory, MARKERS.finished) ?? '') ?? [];
  return number === undefined ? undefined : Number(number);
}

/** Whether a finished run is of the arm's build. Its digest covers hearsay itself. */
export const isOfBuild = (arm: Arm, directory: string): boolean =>
  textIn(directory, MARKERS.finished)?.split('\n')[0] === identityOf(arm);

export const otherBuildError = (directory: string): UserError =>
  new UserError(
    'a stored run is of another build, or has other settings',
    directory,
    'restore those of the earlier call, or choose a new directory with --out',
  );

export const lacksReport = (directory: string): boolean =>
  existsSync(join(directory, FILES.history)) && !existsSync(join(directory, FILES.verdict));

/**
 * Throws a UserError if the same build ran another plan there, since the directory then belongs to another experiment.
 */
export function hasHistoryOf(arm: Arm, plan: Plan, directory: string): boolean {
  const stored = textIn(directory, FILES.plan);
  if (stored === undefined || !existsSync(join(directory, FILES.history))) return false;
  const planned = planText(withFaultCaveats(planForSlos(plan, arm.target.slo), arm.target.subject));
  if (mask(stored) === mask(planned)) return true;
  throw new UserError('a stored run has other settings, times or seeds', directory, RESUME_HINT);
}

/** Checks a stored history against the target's SLOs, and writes the run's report if it is missing or outdated. */
export async function completeStoredRun(
  { subject, slo, isRepetition, isInGate, interruption }: RunTarget,
  directory: string,
  shownFailures?: Set<string>,
): Promise<CheckedRun> {
  if (textIn(directory, FILES.slo) !== slo?.text.replaceAll('\r\n', '\n')) {
    for (const file of [FILES.verdict, FILES.slo]) removeFile(join(directory, file));
    if (slo !== undefined) writeAtomically(join(directory, FILES.slo), slo.text);
  }
  let context: CheckContext | undefined;
  const { plan, verdict } = await recheckStoredRun(directory, {
    subject,
    isRepetition,
    isInGate,
    shownFailures,
    interruption,
    isInSeries: true,
    partial: false,
    slo: undefined,
    write: lacksReport(directory),
    onChecked: (checked) => {
      context = checked;
    },
  });
  if (context === undefined) throw new InvariantError('a stored run was not checked');
  return { plan, verdict, context };
}
