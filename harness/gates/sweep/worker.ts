/** Worker thread for a sweep in the simulator. */

import { Tinypool } from 'tinypool';
import { runOnce } from '../../app/execution/run-once.ts';
import { GO_SERVICES } from '../../app/extension-points.ts';
import { withProtocolFiles } from '../../app/load-custom-protocols.ts';
import { builtinProtocols, createProtocolSet, preloadSubjects } from '../../app/protocol-registry.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { EXTENSIONS } from '../../builtins.ts';
import type { CheckContext } from '../../facts/checker.ts';
import { Distribution } from '../../facts/metrics/distribution.ts';
import { InvariantError, rethrowToParent } from '../../model/errors.ts';
import { installExtensions } from '../../model/extension-point.ts';
import { sendConsoleToStderr } from '../../subjects/protocols/console-to-stderr.ts';
import { eventLines } from '../multi-run/output-files.ts';
import { readLogs } from '../multi-run/read-logs.ts';
import type { SimulatedRun, SimulationTask, ThreadSetup } from './threads.ts';

sendConsoleToStderr();
const { sources, slo }: ThreadSetup = Tinypool.workerData;
await installExtensions(EXTENSIONS);
await preloadSubjects();
const declared = createProtocolSet(await withProtocolFiles(builtinProtocols().byName, sources.files), sources);
const given = protocolSubject(sources.builds ? GO_SERVICES.one.withBuilds(declared, sources.builds) : declared);

/** Stores the plan and the history. A report would take several times as long as the run. The pool calls it by name. */
export async function simulate({ plan, run, label, directory }: SimulationTask): Promise<SimulatedRun> {
  let events = '';
  const onChecked = (context: CheckContext): void => {
    events = eventLines(run, plan.seed, context);
  };
  const target = { cluster: 'sim', subject: subjectOf(plan, given), slo } as const;
  const { signal } = new AbortController();
  const options = { ...target, plan, signal, run: label, onChecked, needsReport: () => false };
  const verdict = await runOnce(options, directory).catch(rethrowToParent);
  if (verdict === undefined) throw new InvariantError('a run in a thread was interrupted');
  const logs = directory === undefined ? undefined : await readLogs(directory, plan, verdict);
  return { verdict, events, logs, samples: Distribution.exportSamples(verdict) };
}
