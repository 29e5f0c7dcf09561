/** Makes a simulator protocol of a Go service, from the declaration of its claims and its source. */

import type { Member, MemberCommand } from '../../../domain/model/system.ts';
import type { GoSource } from '../../../domain/model/systems/go-source.ts';
import { DEFAULT_LEAVE_MS } from '../../../domain/model/systems/system-capabilities.ts';
import type { OpaqueMessage } from '../../../harness/clusters/sim/opaque-message.ts';
import type { GoProtocol, ProgramProtocol, RunProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import type { AnyProtocol, Context, Declaration, ProtocolEvent } from '../../../impl/protocol.ts';
import { drive } from '../../maelstrom/drive.ts';
import type { StartProgram } from '../../sandbox/program.ts';
import { loadService } from './build/build-service.ts';
import { FirstStarts } from './first-starts.ts';
import { FIRST_MEMBER_IP } from './network/sim-network.ts';
import { type ServiceBuild, ServiceMember } from './service-member.ts';
import { ServiceRun } from './service-run.ts';

export interface Service<Settings> extends Omit<Declaration<Settings>, 'byzantineBehaviours'> {
  /** Returns a member's arguments, environment and files. By default it has none. */
  command?(member: Member<Settings>): MemberCommand;
  /** How long a leaving member may take to exit before it is killed. Defaults to 5 s. */
  readonly leaveMs?: number | undefined;
  /** Converts the settings to the form that the glue and `command` receive. */
  settingsFor?(settings: Settings): object;
  /** Returns a datagram's kind, such as `ping`. */
  kindOfDatagram?(datagram: Uint8Array): string;
  /** The kind of its TCP segments. Defaults to `tcp`. */
  readonly kindOfSegments?: string | undefined;
}

// biome-ignore lint/suspicious/noExplicitAny: the type of its settings stays inside each service
type AnyService = Service<any>;
type ServiceProtocol = AnyProtocol & AnyService & { prepare(): StartProgram };

/**
 * The program is built when the first run starts. `source` is called only then. With `mustStart`, a run in which no
 * member can start throws a SetupError.
 */
export function createService<Settings>(
  service: Service<Settings>,
  source: () => GoSource,
  { mustStart = false } = {},
): GoProtocol {
  const builds = new Map<string, GoProtocol>();
  const builtFrom = (other: GoSource): GoProtocol => {
    const key = JSON.stringify(other);
    return builds.getOrInsertComputed(key, () => ({ ...protocolOf(service, () => other, mustStart), builtFrom }));
  };
  return { ...protocolOf(service, source, mustStart), builtFrom };
}

function protocolOf(service: AnyService, source: () => GoSource, mustStart: boolean): Omit<GoProtocol, 'builtFrom'> {
  let loaded: StartProgram | undefined;
  let resolved: GoSource | undefined;
  const programSource = (): GoSource => (resolved ??= source());
  const protocol: ServiceProtocol = {
    ...service,
    hasAddresses: true,
    init: () => undefined,
    handle: (member: ServiceMember, event: ProtocolEvent<unknown>) => member.handle(event),
    // A member whose views must converge has not responded until its glue reports one.
    view: (member: ServiceMember) => (member.view === undefined && !service.converges ? null : member.view),
    decode: (raw: unknown) => raw,
    kindOf: ({ kind, segment }: OpaqueMessage) => (segment && service.kindOfSegments) ?? kind,
    prepare() {
      loaded ??= loadService(programSource());
      return loaded;
    },
  };
  const inRun: ProgramProtocol['inRun'] = (env, next) => {
    const run = new ServiceRun(env, service.kindOfDatagram);
    const firstStarts = mustStart ? new FirstStarts(service.name, env) : undefined;
    const members = new Map<string, ServiceMember>();
    const running = (version: ServiceProtocol): RunProtocol => {
      const { name, command = () => ({ args: [] }), settingsFor = (settings: object) => settings } = version;
      const forgetsMembers = service.retentionMs !== undefined;
      const build: ServiceBuild = { name, start: version.prepare(), command, forgetsMembers };
      return {
        ...version,
        init(ctx: Context<unknown, object>) {
          const member = new ServiceMember(run, { ...ctx, settings: settingsFor(ctx.settings) }, build, firstStarts);
          members.set(ctx.self, member);
          return member;
        },
        drive: (step) => drive(run, step),
        onHostFailure: (member) => run.losePower(member),
        onFaults: (active) => run.callFaults.setFaults(active),
        onExit: (member) => members.get(member)?.dispose(),
        inspect: (member, inspection) => members.get(member)?.inspect(inspection),
        firstIp: FIRST_MEMBER_IP,
        terminate: (member, { isLeaving }) => members.get(member)?.terminate(isLeaving),
        stop(stopped) {
          const member = members.get(stopped);
          if (member?.isLeaving !== true) return undefined;
          member.terminate(true);
          return service.leaveMs ?? DEFAULT_LEAVE_MS;
        },
      };
    };
    return { ...running(protocol), ...(next && { newVersion: running(next as ServiceProtocol) }) };
  };
  return { ...protocol, inRun, programSource };
}
