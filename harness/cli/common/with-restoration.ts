import { EXIT } from '../../../util/exit-codes.ts';
import { mask } from '../../../util/mask.ts';
import type { AttachedCluster } from '../../app/subjects/subject.ts';
import { type CliIo, type FormatFlags, textStreamOf } from './io.ts';
import { reportError } from './report-error.ts';

/**
 * Returns the exit code of `run`, but never 0 unless the cluster is restored. The cluster's state is printed last, even
 * after an error.
 */
export async function withRestoration(
  subject: { readonly attached?: Pick<AttachedCluster, 'restoration'> | undefined },
  flags: FormatFlags,
  io: CliIo,
  run: () => Promise<number>,
): Promise<number> {
  const [outcome] = await Promise.allSettled([run()]);
  const restoration = await subject.attached?.restoration();
  if (restoration === undefined) return outcome.status === 'fulfilled' ? outcome.value : Promise.reject(outcome.reason);
  const code = outcome.status === 'fulfilled' ? outcome.value : reportError(outcome.reason, io);
  const isOverruled = code === EXIT.ok && !restoration.isRestored;
  const output = textStreamOf(io, flags);
  if (isOverruled) output.write(`exit code ${EXIT.unavailable} instead: the cluster is not restored\n`);
  output.write(`${mask(restoration.text)}\n`);
  return isOverruled ? EXIT.unavailable : code;
}
