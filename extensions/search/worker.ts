/** Worker thread for searches. Loads the protocols, and exposes a function to run a batch. */

import { Tinypool } from 'tinypool';
import { goProtocolsAmong } from '../../harness/clusters/sim/program-environment.ts';
import { keepingUserError } from '../../harness/model/errors.ts';
import type { ProtocolSources } from '../../harness/subjects/protocol-sources.ts';
import { sendConsoleToStderr } from '../../harness/subjects/protocols/console-to-stderr.ts';
import { withCustomProtocols } from '../../harness/subjects/protocols/custom-protocols.ts';
import { protocols as builtin } from '../../impl/registry.ts';
import { SEARCHED_NEMESES } from '../../nemesis/registry.ts';
import { checkers, workloads } from '../../workloads/registry.ts';
import { customLibrary } from '../go/libraries/custom-library.ts';
import { libraries } from '../go/libraries/registry.ts';
import { takeCodeCoverage } from '../go/services/build/build-service.ts';
import { withBuilds } from '../go/services/other-builds.ts';
import { withSearchedProgram } from '../maelstrom/searched-program.ts';
import { type BatchTask, runBatch } from './batch.ts';
import type { SearchTally } from './tally.ts';

sendConsoleToStderr();
const { files, program }: ProtocolSources = Tinypool.workerData;
const loaded = await withCustomProtocols(new Map([...builtin, ...libraries]), files, customLibrary);
const declared = program === undefined ? loaded : withSearchedProgram(loaded, program);

/** Runs a search batch. The pool calls it by name. */
export function search(task: BatchTask): SearchTally {
  return keepingUserError(() => {
    const protocols = withBuilds(declared, task.space);
    const catalog = { protocols: [...protocols.values()], workloads: [...workloads.values()] };
    const tally = runBatch(task, { catalog, nemeses: SEARCHED_NEMESES, deps: { protocols, checkers } });
    const [tested] = goProtocolsAmong(task.space.protocols, protocols);
    return { ...tally, code: takeCodeCoverage(tested?.programSource()) };
  });
}
