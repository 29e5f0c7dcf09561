/** Builds a simulator protocol from a gossip library's declaration and program. */

import { foreignNamesOf } from '../../../domain/model/plans/foreign-members.ts';
import type { OpaqueMessage } from '../../../harness/clusters/sim/opaque-message.ts';
import type { ProgramProtocol, RunProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import type { AnyProtocol, Context, Declaration, ProtocolEvent } from '../../../impl/protocol.ts';
import { drive } from '../../maelstrom/drive.ts';
import type { StartProgram } from '../../sandbox/program.ts';
import { LibraryMember, type LibraryRun } from './library-member.ts';

export type Library<Settings> = Omit<Declaration<Settings>, 'byzantineBehaviours'>;

type LibraryProtocol = AnyProtocol & { prepare(): StartProgram };

/**
 * Wraps a library as a protocol. `load` builds or locates the program, and is called once, when the first run starts.
 */
export function createLibrary<Settings>(library: Library<Settings>, load: () => StartProgram): ProgramProtocol {
  const protocol: AnyProtocol = {
    ...library,
    init: () => undefined,
    handle: (member: LibraryMember, event: ProtocolEvent<OpaqueMessage>) => member.handle(event),
    view: (member: LibraryMember) => member.view,
    decode: (raw: unknown) => raw,
    kindOf: ({ kind }: OpaqueMessage) => kind,
  };
  let loaded: StartProgram | undefined;
  const prepare = (): StartProgram => {
    loaded ??= load();
    return loaded;
  };
  return {
    ...protocol,
    prepare,
    inRun(env, next) {
      const run: LibraryRun = {
        env,
        start: prepare(),
        members: new Map(),
        foreign: foreignNamesOf(env.plan),
        forgetsMembers: protocol.retentionMs !== undefined,
        running: undefined,
      };
      const onExit = (name: string): void => run.members.get(name)?.dispose();
      const running = (declared: AnyProtocol, start: StartProgram): RunProtocol => {
        const init = (ctx: Context<OpaqueMessage, Settings>) => new LibraryMember(run, ctx, start);
        return { ...declared, sendsDatagrams: true, drive: (step) => drive(run, step), init, onExit };
      };
      // Both versions of an upgrade are custom libraries, so they differ only in their declarations and programs.
      const newVersion = next && running(next, (next as LibraryProtocol).prepare());
      return { ...running(protocol, run.start), ...(newVersion && { newVersion }) };
    },
  };
}
