/** Short runs of a cluster that starts formed. Without the bootstrap, they are cheap at sizes that are otherwise extrapolated. */
import type { AnyProtocol } from '../../impl/protocol.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { Plan } from '../model/plan.ts';
import type { CapacityRequest } from './request.ts';

/** One run takes about two seconds of CPU per 1,000 members. */
const MAX_PREFORMED_SIZE = 2000;
/** Where the mean is tested if `--slo` is to find the size. */
const SEARCH_SIZES = [200, 500, MAX_PREFORMED_SIZE];

/** Returns the requested sizes at which only a crash and a restart are simulated. */
export function restartSizes({ asked, members, protocols }: CapacityRequest, { byName }: ProtocolSet): number[] {
  if (!protocols.every((name) => byName.get(name)?.startsFormed)) return [];
  return asked.filter((size) => !members.includes(size) && size <= MAX_PREFORMED_SIZE);
}

/**
 * Returns the sizes at which the steady state is simulated, to test the fit of the mean. Under packet loss, every member gossips the false
 * suspicions of all others, which small clusters hardly show.
 */
export function steadySizes({ asked, members, loss }: CapacityRequest): number[] {
  const wanted = asked.length > 0 ? asked.map((size) => Math.min(size, MAX_PREFORMED_SIZE)) : SEARCH_SIZES;
  return loss === 0 ? [] : [...new Set(wanted)].filter((size) => size > Math.max(...members));
}

/**
 * Returns the protocols with the plan's last member joining through its seeds. A member that starts formed would skip the join at its
 * restart too, and with it several full-state syncs: more than half of the peak at 150 members of `consul`.
 */
export function withLastJoining(protocols: ProtocolSet, { members }: Plan): ProtocolSet {
  const last = members.at(-1)?.name;
  const joining = (protocol: AnyProtocol): AnyProtocol => ({
    ...protocol,
    init: (ctx) => protocol.init(ctx.self === last ? { ...ctx, hasFormed: undefined } : ctx),
  });
  const byName = new Map([...protocols.byName].map(([name, each]) => [name, each.startsFormed ? joining(each) : each]));
  return { ...protocols, byName };
}
