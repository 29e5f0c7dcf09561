import { EXIT } from '../../util/exit-codes.ts';
import type { AttachedCluster } from '../app/subjects/subject.ts';

/**
 * Calls `run`, then rejects if faults remain, naming them and the cleanup command. This takes precedence over an error
 * from `run`.
 */
export async function restoredAfter<T>(
  subject: { readonly attached?: Pick<AttachedCluster, 'restoration'> | undefined },
  run: () => Promise<T>,
): Promise<T> {
  const [outcome] = await Promise.allSettled([run()]);
  const restoration = await subject.attached?.restoration();
  if (restoration?.isRestored === false)
    throw Object.assign(new Error(restoration.text), { name: 'NotRestoredError', exitCode: EXIT.unavailable });
  return outcome.status === 'fulfilled' ? outcome.value : Promise.reject(outcome.reason);
}
