/** The subject for a user's program that speaks the Maelstrom protocol. */

import { existsSync, statSync } from 'node:fs';
import { clusterOf, clustersFor } from '../../../harness/app/cluster-registry.ts';
import type { RecordedMessages } from '../../../harness/app/explain/value-trace.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { programInputs, unidentified } from '../../../harness/app/subjects/identity/build-inputs.ts';
import { settingsText } from '../../../harness/app/subjects/settings-text.ts';
import type { Subject } from '../../../harness/app/subjects/subject.ts';
import { hasProgram, isProgram } from '../../../harness/clusters/requirements.ts';
import { addSecretsOfCommand } from '../../../harness/host/secret-files.ts';
import { UserError } from '../../../util/errors.ts';
import { isScript } from '../../sandbox/js/bundle.ts';
import { languageOf } from '../../sandbox/languages.ts';
import { isForSimulator } from '../../sandbox/load-program.ts';
import { nodes } from '../declaration.ts';
import { programVersion } from '../program-version.ts';
import type { MessageRecording } from '../router.ts';

/**
 * Validates `--program` up front, rather than letting every member fail. A shell looks up a name without a slash only
 * on the PATH.
 */
export function checkNode(command: string, flag = '--program'): void {
  if (languageOf(command) !== undefined) return;
  const [program = '', ...args] = command.trim().split(/\s+/);
  if (/^\.{0,2}\/[\w./-]+$/.test(program) && !existsSync(program)) {
    throw new UserError(`${flag} names a file that does not exist`, program, 'check the path');
  }
  if (!existsSync(program) || !statSync(program).isFile()) return;
  if (!program.includes('/') && !hasProgram(process.env, program)) {
    throw new UserError(`${flag} needs a path for a file`, command, `use ${[`./${program}`, ...args].join(' ')}`);
  }
  if (program.includes('/') && !isProgram(program)) {
    throw new UserError(`${flag} names a file that is not executable`, command, `run chmod +x ${program}`);
  }
}

/** `command` is undefined if only the plan is known, since a plan does not name the program. */
export function nodeProgram(command: string | undefined): Subject {
  let recorded: RecordedMessages = { messages: [], isTruncated: false };
  const registry = createRegistry();
  const isSimulated = command !== undefined && isForSimulator(command);
  const maySimulate = command === undefined || isSimulated || isScript(command);
  const whyNot = 'the simulator runs only a Go or Rust directory, a JavaScript file or a .wasm file';
  const clusters = clustersFor('program', 'local').filter((name) => maySimulate || name !== 'sim');
  addSecretsOfCommand([command], '.');
  return {
    kind: 'program',
    only: nodes,
    choices: registry.catalog,
    registry,
    // Only the simulator runs WebAssembly.
    clusters: command?.endsWith('.wasm') === true ? ['sim'] : clusters,
    simulation: { isSimulated, whyNot: maySimulate ? undefined : whyNot },
    flags: ['--program', command ?? 'COMMAND'],
    defaults: {
      nodes: 5,
      timeMs: 20_000,
      profile: 'default',
      workloads: ['broadcast'],
      cluster: isSimulated ? 'sim' : 'local',
      // Maelstrom numbers its nodes from n0, and some programs rely on that.
      firstNumber: 0,
    },
    identity: {
      version: async () => (command === undefined ? undefined : programVersion(command)),
      inputs: () => (command === undefined ? [unidentified('file', 'program')] : programInputs(command)),
    },
    messages: () => recorded,
    describe: async (plan) => settingsText(plan, nodes, undefined),
    async open(cluster, flags) {
      if (command === undefined) {
        const hint = "add --program './broadcast.py'";
        throw new UserError('this plan runs a custom program', undefined, hint);
      }
      const backend = await clusterOf(cluster).loadBackend?.(flags);
      if (backend === undefined) {
        return (await import('./open-maelstrom-sim.ts')).createOpenSimNodes(command, (messages) => {
          recorded = messages;
        });
      }
      const { createOpenNodes } = await import('../open-nodes.ts');
      const record = ({ messages, isTruncated }: MessageRecording): void => {
        recorded = { isTruncated, messages: messages.map((message) => ({ ...message, channel: nodes.name })) };
      };
      return createOpenNodes(command, record, backend);
    },
  };
}
