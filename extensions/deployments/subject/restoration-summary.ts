/** The final output line of a command that injected faults into an attached cluster. */

import { commandPrefix, shellQuote } from '../../../harness/app/execution/self-command.ts';
import type { RestorationSummary } from '../../../harness/app/subjects/subject.ts';
import { plural } from '../../../harness/util/format.ts';
import { isRestored, type RestorationResult } from '../attached/restoration.ts';
import type { AttachTarget } from './attach-target.ts';

/** Summarizes the `results` of all runs, given in order. Returns undefined if no run touched the cluster. */
export function summarizeRestoration(
  results: readonly RestorationResult[],
  unit: AttachTarget['unit'],
): RestorationSummary | undefined {
  // The last run that restored the containers also removed anything that earlier runs left in them.
  const result =
    results.findLast(({ containers }) => containers > 0) ?? results.find(({ problems }) => problems.length > 0);
  if (result === undefined) return undefined;
  const { containers, hadInjector, problems, cleanCommand } = result;
  if (isRestored(result)) {
    const readBack = hadInjector ? '; verified: no rule, qdisc or stopped process left' : '';
    return { isRestored: true, text: `restored: ${plural(containers, unit)} running${readBack}` };
  }
  const next =
    cleanCommand === undefined
      ? `see ${unit === 'pod' ? 'kubectl get pods --output wide' : 'docker ps --all'}`
      : `to restore, run: ${commandPrefix()} ${cleanCommand.map(shellQuote).join(' ')}`;
  return { isRestored: false, text: `NOT RESTORED: ${problems.join('; ')}; ${next}` };
}
