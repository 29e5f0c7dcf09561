/** Opens a cluster of Maelstrom programs: one process per node, connected by an in-process router. */

import { join } from 'node:path';
import type { OpenCluster } from '../../domain/model/cluster.ts';
import type { OpenBackend } from '../../harness/clusters/common/backend.ts';
import { createOpenReal } from '../../harness/clusters/common/open-real.ts';
import { localBackend } from '../../harness/clusters/local/local.ts';
import { UsageCgroups } from '../../harness/clusters/usage/usage-cgroups.ts';
import { StartError, UnavailableError } from '../../util/errors.ts';
import { singleQuote } from '../../util/shell-quote.ts';
import { languageOf } from '../sandbox/languages.ts';
import { RealClock } from './clock.ts';
import { NodeMember } from './node-member.ts';
import { type MessageRecording, Router } from './router.ts';
import { createSharedContext } from './shared-context.ts';

/**
 * `command` is each node's shell command, or a source path to build first. `onMessages` gets the recorded messages on
 * close.
 */
export function createOpenNodes(
  command: string,
  onMessages?: (routed: MessageRecording) => void,
  openBackend: OpenBackend = localBackend(),
): OpenCluster {
  let program: string | undefined;
  const open = createOpenReal(openBackend, {
    async createLauncher(backend, { plan, directory, results = directory, guard }) {
      if (program === undefined) {
        const built = languageOf(command)?.buildNative(command);
        program = built === undefined ? command : `exec '${built}'`;
      }
      const shellCommand = program;
      const common = createSharedContext(plan);
      const clock = new RealClock();
      const router = new Router(plan, common.directory, clock);
      const cgroups = new UsageCgroups(guard);
      return {
        faults: router,
        // Nodes need no address: all messages go through the router.
        addressOf: () => ({ host: '', port: 0 }),
        launch(launch, events) {
          const { member } = launch;
          const prefix = backend.prefixOf?.(member) ?? [];
          const nodeCommand = prefix.length === 0 ? shellCommand : shellLine([...prefix, 'sh', '-c', shellCommand]);
          const shared = { ...common, clock, router, command: nodeCommand, cgroup: cgroups.of(member) };
          const log = join('members', `${member}.log`);
          return new NodeMember(shared, launch, join(directory, log), events, join(results, log));
        },
        async close() {
          clock.close();
          onMessages?.(router.routed);
        },
      };
    },
  });
  return async (options) => {
    try {
      return await open(options);
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      throw new UnavailableError(
        `the program failed to start as a Maelstrom node: ${error.message}`,
        command,
        error.hint ?? 'fix the program, then retry',
      );
    }
  };
}

/** Quotes a command as an `exec` line for `sh -c`. */
function shellLine(command: readonly string[]): string {
  return `exec ${command.map(singleQuote).join(' ')}`;
}
