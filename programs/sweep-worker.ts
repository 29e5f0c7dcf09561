/** Worker thread for a sweep in the simulator. */

import { Tinypool } from 'tinypool';
import type { CheckContext } from '../domain/facts/checker.ts';
import { Distribution } from '../domain/facts/metrics/distribution.ts';
import { installExtensions } from '../domain/model/extension-point.ts';
import { EXTENSIONS } from '../extensions/builtins.ts';
import { runOnce } from '../harness/app/execution/run-once.ts';
import { GO_SERVICES } from '../harness/app/extension-points.ts';
import { withProtocolFiles } from '../harness/app/load-custom-protocols.ts';
import { builtinProtocols, createProtocolSet, preloadSubjects } from '../harness/app/protocol-registry.ts';
import { subjectOf } from '../harness/app/subjects/choose-subject.ts';
import { protocolSubject } from '../harness/app/subjects/protocols.ts';
import { eventLines } from '../harness/gates/multi-run/output-files.ts';
import { readLogs } from '../harness/gates/multi-run/read-logs.ts';
import type { SimulatedRun, SimulationTask, ThreadSetup } from '../harness/gates/sweep/threads.ts';
import { sendConsoleToStderr } from '../harness/subjects/protocols/console-to-stderr.ts';
import { InvariantError, rethrowToParent } from '../util/errors.ts';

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
