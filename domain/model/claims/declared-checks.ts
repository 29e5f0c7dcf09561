/**
 * Ties each workload, bound and guarantee that an adapter can declare to the properties that check it. An adapter claims
 * those properties without naming them, and a declaration that no run could check is refused.
 */
import type { Bounds, Claim, Conditions } from '../../../impl/protocol.ts';
import type { PropertyName } from '../properties/catalogue.ts';

type Checks = readonly [PropertyName, ...PropertyName[]];

export const WORKLOAD_CHECKS = {
  membership: ['convergence', 'detection'],
  register: ['lost-writes', 'phantom-values'],
  'g-set': ['lost-writes', 'phantom-values'],
  broadcast: ['delivery', 'coverage'],
  'reliable-broadcast': ['delivery', 'coverage'],
  'lin-kv': ['linearizability'],
  kafka: ['log'],
  'txn-rw-register': ['isolation'],
  echo: ['answers'],
  'unique-ids': ['answers'],
} as const satisfies Record<string, Checks>;

export type AdapterWorkload = keyof typeof WORKLOAD_CHECKS;

export const isAdapterWorkload = (name: string): name is AdapterWorkload => Object.hasOwn(WORKLOAD_CHECKS, name);

/** Each bound is checked if one of its properties is. */
export const BOUND_CHECKS = {
  // Without views, it is the time that a member may take to reconnect or to serve again.
  convergenceMs: ['convergence', 'coverage', 'broadcast-safety'],
  detectionMs: ['detection'],
  refutationMs: ['refutation'],
  deliveryMs: ['coverage', 'broadcast-safety'],
  failoverMs: ['failover'],
  serviceMs: ['service'],
  backInServiceMs: ['service'],
} as const satisfies Record<keyof Bounds, Checks>;

/** Each guarantee needs its first property, and has the others where its workloads allow. */
export const GUARANTEE_CHECKS = {
  'isLinearizable: true': ['linearizability', 'lost-writes'],
  "broadcast: 'reliable'": ['broadcast-safety'],
  "broadcast: 'total-order'": ['total-order', 'broadcast-safety'],
  retentionMs: ['ghosts'],
} as const satisfies Record<string, Checks>;

export type Guarantee = keyof typeof GUARANTEE_CHECKS;

export function guaranteesIn(adapter: {
  readonly isLinearizable?: unknown;
  readonly broadcast?: unknown;
  readonly retentionMs?: unknown;
}): Guarantee[] {
  const isDeclared: Record<Guarantee, unknown> = {
    'isLinearizable: true': adapter.isLinearizable,
    "broadcast: 'reliable'": adapter.broadcast === 'reliable',
    "broadcast: 'total-order'": adapter.broadcast === 'total-order',
    retentionMs: adapter.retentionMs !== undefined,
  };
  return (Object.keys(isDeclared) as Guarantee[]).filter((guarantee) => isDeclared[guarantee]);
}

/** The bound without which a property's checker has nothing to decide by. */
export const NEEDED_BOUNDS: { readonly [Name in PropertyName]?: keyof Bounds } = {
  detection: 'detectionMs',
  accuracy: 'refutationMs',
  failover: 'failoverMs',
  'needless-failover': 'failoverMs',
  service: 'serviceMs',
};

function whyNoMajority(_: unknown, { n, away = [] }: Conditions): string | undefined {
  const most = away.reduce((max, { length }) => Math.max(max, length), 0);
  return 2 * most >= n ? `${most} of ${n} members are down at once, so no majority is up` : undefined;
}

const CLAIMS_OF_BOUNDS = [
  ['failoverMs', 'failover', 'while a majority is up, another member takes over from a crashed owner'],
  ['serviceMs', 'service', 'while a majority is up, clients can write through every running member'],
] as const;

/** Bounds depend on the plan, so these claims are added to it, and not to the adapter. */
export const claimsOfBounds = (bounds: Bounds, { load }: Conditions): Claim<unknown>[] =>
  CLAIMS_OF_BOUNDS.filter(([bound]) => bounds[bound] !== undefined)
    .filter(([, property]) => property !== 'service' || load.has('write') || load.has('add'))
    .map(([bound, property, statement]) => ({
      property,
      strength: 'guaranteed',
      statement,
      source: `its ${bound}`,
      beyond: whyNoMajority,
    }));
