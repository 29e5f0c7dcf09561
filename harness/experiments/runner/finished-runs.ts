/** Which stored runs are finished, and when one may be reused. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { planForSlos } from '../../app/execution/execute.ts';
import { readText } from '../../app/execution/files.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { recheckStoredRun } from '../../app/execution/stored-run.ts';
import type { CheckContext } from '../../facts/checker.ts';
import { InvariantError, UserError } from '../../model/errors.ts';
import { type Plan, planText } from '../../model/plan.ts';
import { FILES, writeAtomically } from '../../run/store/store.ts';
import type { Arm, CheckedRun } from './arm.ts';

/** Has the backend and the digest of the build. It is written once the history is complete and the run counts. */
const FINISHED_FILE = 'finished.txt';

export const RESUME_HINT = 'repeat the flags of the earlier call, or choose a new directory with --out';

const identityOf = ({ target, build }: Arm): string => `${target.cluster} ${build}`;

function textIn(directory: string, file: string): string | undefined {
  const path = join(directory, file);
  return existsSync(path) ? readText(path, `the run's ${file}`).replaceAll('\r\n', '\n') : undefined;
}

export const isFinished = (directory: string): boolean => existsSync(join(directory, FINISHED_FILE));

export function markFinished(arm: Arm, directory: string): void {
  if (arm.build !== undefined) writeAtomically(join(directory, FINISHED_FILE), `${identityOf(arm)}\n`);
}

/** Throws a UserError if the same build ran another plan there, since the directory then belongs to another experiment. */
export function storedStateOf(arm: Arm, plan: Plan, directory: string): 'missing' | 'other-build' | 'reusable' {
  if (textIn(directory, FINISHED_FILE)?.trim() !== identityOf(arm)) return 'other-build';
  const stored = textIn(directory, FILES.plan);
  if (stored === undefined || !existsSync(join(directory, FILES.history))) return 'missing';
  if (stored === planText(planForSlos(plan, arm.target.slo))) return 'reusable';
  throw new UserError('a stored run has other settings, times or seeds', directory, RESUME_HINT);
}

/** Checks a stored history against the target's SLOs, and writes the run's report if it is missing or outdated. */
export async function completeStoredRun({ subject, slo }: RunTarget, directory: string): Promise<CheckedRun> {
  if (textIn(directory, FILES.slo) !== slo?.text.replaceAll('\r\n', '\n')) {
    for (const file of [FILES.verdict, FILES.slo]) rmSync(join(directory, file), { force: true });
    if (slo !== undefined) writeAtomically(join(directory, FILES.slo), slo.text);
  }
  let context: CheckContext | undefined;
  const { plan, verdict } = await recheckStoredRun(directory, {
    subject,
    partial: false,
    slo: undefined,
    write: !existsSync(join(directory, FILES.verdict)),
    onChecked: (checked) => {
      context = checked;
    },
  });
  if (context === undefined) throw new InvariantError('a stored run was not checked');
  return { plan, verdict, context };
}
