/** `--break`: says where the members of a finished run are, and waits while the user looks at them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KeptCluster } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { singleSteps, WARM_UP } from '../../../domain/model/plans/steps.ts';
import { printable } from '../../../reports/terminal/layout.ts';
import { UserError } from '../../../util/errors.ts';
import { formatDuration, names } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import type { OutputOptions } from '../../app/options/run-request.ts';
import { isAdapter } from '../../app/subjects/builtin-systems.ts';

const DEFAULT_HOLD_MS = 1_800_000;

export type BreakOptions = Pick<OutputOptions, 'break' | 'breakAt' | 'breakFor'>;

export const breaks = (flags: BreakOptions): boolean => flags.break === true || flags.breakAt !== undefined;

/** Throws a UserError if the run cannot be held as the flags ask. `isRepeated`: the command makes several runs. */
export function checkBreak(flags: BreakOptions, isRepeated: boolean): void {
  if (!breaks(flags) && flags.breakFor !== undefined)
    throw new UserError('--break-for has no effect without --break', undefined, 'add --break or --break-at');
  if (breaks(flags) && isRepeated)
    throw new UserError(
      '--break holds a single run',
      undefined,
      'leave it out, and use replay --break on a run that fails',
    );
}

/** Throws a UserError unless the members can be held, and the plan has the place. */
export function checkBreakTarget({ breakAt }: BreakOptions, plan: Plan, { cluster, subject }: RunTarget): void {
  if (!isAdapter(subject.only) || subject.attached !== undefined)
    throw new UserError('--break holds only members that hearsay starts for --system', undefined, 'leave it out');
  if (cluster !== 'netns' && cluster !== 'docker')
    throw new UserError('--break cannot hold a system on this backend', cluster, 'use --cluster netns or docker');
  const steps = singleSteps(plan.steps ?? []).flatMap(({ step }) => (step === WARM_UP ? [] : step));
  const faults = plan.faults.map(({ id }) => id);
  if (breakAt === undefined || [...steps, ...faults].includes(breakAt)) return;
  const known = [...new Set(steps.length > 0 ? steps : faults)];
  const hint = known.length === 0 ? 'use --break' : `use one of ${names(known, 12)}`;
  throw new UserError('--break-at names no step or fault of the plan', breakAt, hint);
}

export async function holdCluster(
  cluster: KeptCluster,
  { breakFor = DEFAULT_HOLD_MS }: BreakOptions,
  signal: AbortSignal,
  write: (text: string) => unknown,
): Promise<void> {
  const lines = (await cluster.locate()).flatMap(({ name, process, address, directory, log, shellCommand }) => [
    `${name}  ${process} at ${address}`,
    `  directory  ${directory}`,
    `  log        ${log}`,
    `  shell      ${shellCommand.map(shellQuote).join(' ')}`,
  ]);
  if (lines.length === 0) return void write('\nNo member is running, so there is nothing to hold.\n');
  write(`\n${printable(lines.join('\n'))}\nHolding the cluster for ${formatDuration(breakFor)}; Ctrl-C removes it.\n`);
  await sleep(breakFor, undefined, { signal }).catch(() => undefined);
}
