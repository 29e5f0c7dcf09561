/** Which stored runs are finished, and when one may be reused. */

import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { planForSlos } from '../../app/execution/execute.ts';
import { readText } from '../../app/execution/files.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { recheckStoredRun } from '../../app/execution/stored-run.ts';
import { locateBuild } from '../../app/subjects/build-identity.ts';
import { withFaultCaveats } from '../../app/subjects/subject.ts';
import type { CheckContext } from '../../facts/checker.ts';
import { removeFile } from '../../host/directories.ts';
import { completePlan, migratePlanFields } from '../../migrations/plan.ts';
import { canonicalJson } from '../../model/canonical-json.ts';
import { InvariantError, UserError } from '../../model/errors.ts';
import { type Plan, planText } from '../../model/plan.ts';
import { FILES, MARKERS, writeAtomically } from '../../run/store/store.ts';
import { attempt } from '../../util/attempt.ts';
import { mask } from '../../util/mask.ts';
import type { Arm, CheckedRun } from './arm.ts';
import type { LegacyMarker, RunRecords } from './capabilities.ts';
import { RESUME_HINT } from './resumable-directory.ts';

const identityOf = ({ target, build }: Arm): string => `${target.cluster} ${build}`;

function textIn(directory: string, file: string): string | undefined {
  const path = join(directory, file);
  return existsSync(path) ? readText(path, `the run's ${file}`).replaceAll('\r\n', '\n') : undefined;
}

export const isFinished = (directory: string): boolean => existsSync(join(directory, MARKERS.finished));

export function markFinished(arm: Arm, directory: string): void {
  if (arm.build !== undefined) writeAtomically(join(directory, MARKERS.finished), `${identityOf(arm)}\n`);
}

/** Tells whether the arm's build made a stored run. `same-version` is the most that a run without a digest can show. */
export async function buildStateOf(
  arm: Arm,
  directory: string,
  records: RunRecords<unknown> | undefined,
): Promise<'unfinished' | 'other-build' | 'same-version' | 'same-build'> {
  const identity = textIn(directory, MARKERS.finished)?.trim();
  if (identity === identityOf(arm)) return 'same-build';
  if (identity !== undefined && !(records?.isOfOtherRelease && identity.startsWith(`${arm.target.cluster} `)))
    return 'other-build';
  const marker = records?.legacyMarkerIn(directory);
  if (marker === undefined) return 'unfinished';
  return (await isUnchangedSince(marker, arm)) ? 'same-version' : 'other-build';
}

const buildChangedAtMs = new WeakMap<Arm, number>();

/**
 * A rebuilt program often prints the same version. Its ctime, unlike its mtime, also shows that an older file was moved
 * there.
 */
async function isUnchangedSince({ file, version }: LegacyMarker, arm: Arm): Promise<boolean> {
  const { subject } = arm.target;
  if (version !== (await subject.identity.version())) return false;
  let changedAtMs = buildChangedAtMs.get(arm);
  if (changedAtMs === undefined) {
    const { parts } = await locateBuild(subject, await arm.planOf(1));
    const files = parts.flatMap((part) => part.files ?? []);
    changedAtMs = files.reduce((latest, path) => Math.max(latest, statSync(path).ctimeMs), 0);
    buildChangedAtMs.set(arm, changedAtMs);
  }
  return changedAtMs <= statSync(file).mtimeMs;
}

export function otherBuildError(directory: string): UserError {
  if (isFinished(directory))
    return new UserError(
      'a stored run is of another build, or has other settings',
      directory,
      'restore those of the earlier call, or choose a new directory with --out',
    );
  const what = "a stored run has no digest, and may be of another build: the system's version or files have changed";
  return new UserError(what, directory, 'choose a new directory with --out');
}

export const lacksReport = (directory: string): boolean =>
  existsSync(join(directory, FILES.history)) && !existsSync(join(directory, FILES.verdict));

/**
 * Throws a UserError if the same build ran another plan there, since the directory then belongs to another experiment.
 */
export function hasHistoryOf(arm: Arm, plan: Plan, directory: string): boolean {
  const stored = textIn(directory, FILES.plan);
  if (stored === undefined || !existsSync(join(directory, FILES.history))) return false;
  const { slo, subject } = arm.target;
  const planned = planText(withFaultCaveats(planForSlos(plan, slo), subject));
  const inTodaysForm = (text: string): string =>
    mask(
      canonicalJson(
        completePlan(migratePlanFields(JSON.parse(text)) as Plan, subject.registry.catalog.protocols) as never,
      ),
    );
  if (mask(stored) === mask(planned) || attempt(() => inTodaysForm(stored)) === inTodaysForm(planned)) return true;
  throw new UserError('a stored run has other settings, times or seeds', directory, RESUME_HINT);
}

/** Checks a stored history against the target's SLOs, and writes the run's report if it is missing or outdated. */
export async function completeStoredRun(
  { subject, slo, isRepetition, isInGate }: RunTarget,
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
