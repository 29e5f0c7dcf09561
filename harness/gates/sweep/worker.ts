/** Worker thread for a sweep in the simulator. */

import { Tinypool } from 'tinypool';
import { customLibrary } from '../../../extensions/go/libraries/custom-library.ts';
import { withBuilds } from '../../../extensions/go/services/other-builds.ts';
import { runOnce } from '../../app/execution/run-once.ts';
import { BUILTIN_PROTOCOLS, createProtocolSet } from '../../app/protocol-registry.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import type { CheckContext } from '../../facts/checker.ts';
import { Distribution } from '../../facts/metrics/distribution.ts';
import { InvariantError, rethrowToParent } from '../../model/errors.ts';
import { sendConsoleToStderr } from '../../subjects/protocols/console-to-stderr.ts';
import { withCustomProtocols } from '../../subjects/protocols/custom-protocols.ts';
import { eventLines } from '../multi-run/output-files.ts';
import type { SimulatedRun, SimulationTask, ThreadSetup } from './threads.ts';

sendConsoleToStderr();
const { sources, slo }: ThreadSetup = Tinypool.workerData;
const loaded = await withCustomProtocols(BUILTIN_PROTOCOLS.byName, sources.files, customLibrary);
const given = protocolSubject(createProtocolSet(withBuilds(loaded, sources.builds), sources));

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
  return { verdict, events, samples: Distribution.exportSamples(verdict) };
}
