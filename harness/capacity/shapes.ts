/** The ways in which the cost and the latency of gossip can grow, each with its prior odds. */
import { fitShapes, type Sample, type Shape, type Term } from './fit.ts';

export type BySize = (members: number) => number;

/** What is known of a system, apart from the metric to fit. */
export interface Known {
  /** The largest size that ran. */
  readonly largest: number;
  /** See `fanoutsOf`. */
  readonly fanouts: readonly Shape[];
  /** For messages that carry full-state syncs: the factor by which these are less frequent at a size. */
  readonly syncScale?: BySize | undefined;
}

const bySize =
  (of: BySize): Term =>
  ({ members }) =>
    of(members);
const shape = (name: string, prior: number, ...terms: Term[]): Shape => ({ name, prior, terms });
const curve = (name: string, prior: number, of: BySize): Shape => shape(name, prior, bySize(of));

const one: Term = () => 1;
const others = bySize((n) => n - 1);
const pairs = bySize((n) => n * (n - 1));
const periods = bySize((n) => Math.ceil(Math.log(n + 1)) - 1);
const inverse = bySize((n) => 1 / n);
const log = bySize(Math.log);
/** Beside a constant, this also gives curves that are steeper than log n. */
const steepLog = bySize((n) => Math.log(n / 3));

export const isFullMesh = ({ members, values }: Sample): boolean => Math.max(...values) >= 0.9 * (members - 1);

export const PEER_SHAPES = [
  shape('constant', 1, one),
  // If each member picks a few peers, fewer of their picks coincide as the cluster grows.
  { ...curve('constant', 0.5, (n) => (n - 1) / (n + 2)), minSamples: 2 },
  shape('log n', 0.4, log),
  shape('log n', 0.4, one, steepLog),
  shape('linear', 0.3, others),
  shape('square root', 0.05, bySize(Math.sqrt)),
];

/**
 * Returns the probable numbers of a member's peers: as observed at the sizes that ran, and fitted elsewhere. Only the
 * clusters that have outgrown a full mesh show how they grow.
 */
export function fanoutsOf(peers: readonly Sample[]): Shape[] {
  const sparse = peers.filter((sample) => !isFullMesh(sample));
  return fitShapes(sparse, PEER_SHAPES, 0.04).map(({ name, weight, at }) =>
    shape(name, weight, (point) => {
      const [observed] = peers.find(({ members }) => members === point.members)?.values ?? [];
      return observed ?? Math.min(others(point), at(point).value);
    }),
  );
}

/** The copies that the mean member sends of one message, or in one round. */
function copyShapes({ largest, fanouts }: Known): Shape[] {
  // A limit that no measured cluster exceeds would fit as well as none, and lower the estimate without evidence.
  const limits = (all: readonly number[]) => all.filter((limit) => limit < largest - 1);
  const retransmissions = bySize((n) => Math.ceil(Math.log10(n + 1)));
  return [
    // Each member forwards to its peers, with or without the one that it heard from.
    ...fanouts.flatMap(({ name, prior, terms: [peers = one] }) => [
      shape(name, prior, peers),
      shape(name, prior, (at) => Math.max(0, peers(at) - 1) + inverse(at)),
    ]),
    // Random peers hide the fanout, so the other shapes do without the observed one.
    shape('constant', 1, one),
    ...limits([4, 6, 8, 12, 16, 24]).map((degree) => curve('constant', 0.05, (n) => Math.min(n - 1, degree))),
    // A tree reaches every member but the origin. Duplicates approach their limit more slowly.
    curve('constant', 0.5, (n) => (n - 1) / n),
    ...[2, 6].map((delay) => curve('constant', 0.15, (n) => (n - 1) / (n + delay))),
    shape('log n', 0.4, log),
    shape('log n', 0.5, one, steepLog),
    // memberlist, on which many systems are built, retransmits more often from 10 members on, and from 100.
    shape('log n in steps', 0.4, retransmissions),
    // Members flood, or send announcements to all peers or a digest of all members.
    shape('linear', 0.5, others),
    curve('linear', 0.2, (n) => (n - 1) ** 2 / n),
    shape('linear', 1, one, others),
    // A fixed number of replicas or servers handle it.
    shape('inverse', 0.3, inverse),
    shape('inverse', 0.3, one, inverse),
    ...limits([4, 7]).map((copies) => curve('inverse', 0.05, (n) => Math.min(n - 1, copies) / n)),
  ];
}

/** Without load, members probe a few peers, send heartbeats to all, or send a table of all members to all. */
const IDLE = [
  shape('', 1),
  shape('', 0.5, one),
  shape('linear', 0.2, others),
  shape('linear', 0.2, one, others),
  shape('quadratic', 0.05, others, pairs),
];

/** What the operations add to a member's cost. In a sharded service, all members share the cost of each. */
export const operationShapes = (known: Known): Shape[] => [
  ...copyShapes(known),
  // The member that gets a request passes it to the owner of its key, unless it is the owner.
  curve('inverse', 0.2, (n) => (n - 1) / n ** 2),
  // An operation takes more hops in a larger cluster, or has fewer others in its batch.
  shape('log n, shared', 0.3, inverse, (at) => steepLog(at) * inverse(at)),
];

/** For an idle cluster, or one whose idle part was not measured. */
export function costShapes(known: Known): Shape[] {
  const { syncScale } = known;
  const syncs = syncScale ? [bySize((n) => 1 / syncScale(n)), bySize((n) => n / syncScale(n))] : [];
  // These messages are known to carry syncs, so a shape without them needs the evidence.
  const withSyncs = syncScale
    ? [
        shape('whole states', 100, ...syncs),
        shape('whole states', 100, ...syncs.slice(1)),
        // The state is mostly data, which does not grow with the cluster.
        shape('whole states', 20, ...syncs.slice(0, 1)),
        shape('inverse and linear', 20, inverse, ...syncs),
        shape('inverse and linear', 1, inverse, ...syncs.slice(1)),
      ]
    : [];
  return [
    ...copyShapes(known).flatMap(({ name, prior, terms }) =>
      IDLE.map((each) => shape(each.name || name, prior * each.prior, ...each.terms, ...terms)),
    ),
    ...withSyncs.map((each): Shape => ({ ...each, isKnown: true })),
    ...IDLE.slice(-1),
  ];
}

/** The fraction of the traffic that crosses regions: with random peers, with a quota, or through a few gateways. */
export const CROSSING_SHAPES = [
  curve('constant', 2, (n) => n / (n - 1)),
  shape('constant', 1, one),
  shape('inverse', 0.5, inverse),
  shape('inverse', 0.5, one, inverse),
];

/** The hops times the time of one, which includes the time that a member's uplink needs for its copies. */
export const latencyShapes = (): Shape[] => [
  shape('constant', 0.5, one),
  shape('log n', 1, log),
  shape('log n', 3, one, steepLog),
  // An unbalanced tree is deeper than log n.
  shape('square root', 0.1, bySize(Math.sqrt)),
  // One member serves all others in turn, or the overlay is a ring.
  shape('linear', 0.1, others),
  shape('linear', 0.1, one, others),
];

/** A timeout, and the time to spread the news. `isStepped` is for a timeout of a whole number of protocol periods. */
export const detectionShapes = (isStepped: boolean): Shape[] => [
  isStepped ? shape('log n in steps', 1, one, periods) : shape('log n', 1, one, steepLog),
  shape('log n', 0.02, log),
  shape('constant', 0.03, one),
  shape('linear', 0.005, one, others),
];

/** A member keeps something about every other one, and exchanges that when it restarts. */
export const stateShapes = (known: Known): Shape[] => [
  shape('linear', 2, one, others),
  shape('linear', 1, others),
  shape('log n', 1, one, steepLog),
  shape('constant', 0.5, one),
  ...known.fanouts.flatMap((each) => [each, { ...each, terms: [one, ...each.terms] }]),
];
