/** The workload contract: what clients do. */
import type { Random } from '../../impl/protocol.ts';
import type { PlannedMember, PlannedOperation } from './plan.ts';

export interface WorkloadContext {
  /** `removedAtMs`: when a deployment removes the member at the earliest. Clients avoid it from then on. */
  readonly members: readonly (PlannedMember & { readonly removedAtMs?: number | undefined })[];
  readonly channel: string;
  readonly ratePerSecond: number;
  /** The load lasts from 0 to this time. */
  readonly timeMs: number;
  /** There are as many keys as a load of this length would have. Defaults to `timeMs`. */
  readonly keysForMs?: number | undefined;
  readonly random: Random;
  /** Unique values are numbered from here, so that a load can follow another. Defaults to 0. */
  readonly firstSerial?: number | undefined;
  /** Instances of consensus are numbered from above this. Defaults to 0. */
  readonly lastInstance?: number | undefined;
}

/** No operation has more unique values than this. A transaction has the most. */
export const MAX_VALUES_PER_OPERATION = 10;

/** An operation without its id, which is assigned when the operations of all workloads are merged in time order. */
export type WorkloadOperation = Omit<PlannedOperation, 'id' | 'workload' | 'channel'>;

export interface Workload {
  readonly name: string;
  readonly summary: string;
  /** The workload's `f` values, with the shape of their arguments and results, for `hearsay list` and the docs. */
  readonly operations: readonly { readonly f: string; readonly doc: string }[];
  /** Its final read needs client requests, because members have no view to poll. */
  readonly hasFinalRead?: true;
  /** Returns the operations per second across all `n` members, unless `--rate` is given. */
  defaultRate(n: number): number;
  /** Plans operations in time order. Deterministic for a given context. */
  plan(context: WorkloadContext): WorkloadOperation[];
}

/** Operations (`f`) that change nothing. */
const READS: readonly string[] = ['read', 'members', 'echo', 'generate', 'poll', 'list-committed'];

/**
 * Plural descriptions of operations, by workload and `f`. Operations with the same description are counted together.
 */
const OPERATION_LABELS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  register: { write: 'key writes', delete: 'key writes', read: 'key reads' },
  broadcast: { broadcast: 'broadcasts' },
  'reliable-broadcast': { broadcast: 'reliable broadcasts' },
  membership: { members: 'membership reads' },
  'application-states': { set: 'state updates' },
  aggregate: { set: 'input updates', read: 'estimate reads' },
  consensus: { propose: 'proposals' },
  'g-set': { add: 'set additions' },
  'g-counter': { add: 'counter additions' },
  'pn-counter': { add: 'counter additions' },
  echo: { echo: 'echoes' },
  'lin-kv': { write: 'key writes', cas: 'key writes', read: 'key reads' },
  'unique-ids': { generate: 'id requests' },
  kafka: {
    send: 'log appends',
    poll: 'log polls',
    commit: 'offset commits',
    'list-committed': 'committed-offset reads',
  },
  'txn-rw-register': { txn: 'transactions' },
};

/** Whether the workload reads and writes keys. */
export function isKeyValueWorkload(workload: string): boolean {
  return workload === 'register' || workload === 'lin-kv';
}

/** Describes an operation type, such as `key writes`. `item` is the system's term for a key, such as `silence`. */
export function operationLabel(workload: string, f: string, item?: string): string {
  const label = OPERATION_LABELS[workload]?.[f];
  if (label === undefined) return `${workload} operations`;
  if (item === undefined || !isKeyValueWorkload(workload)) return label;
  return `${item} ${isMutation(f) ? 'writes' : 'reads'}`;
}

/** Whether an operation may change members' state, so that their views differ until the update has propagated. */
export function isMutation(f: string): boolean {
  return !READS.includes(f);
}

/** Of the workload `register`. More keys would test the size of a digest rather than the protocol. */
export const MAX_KEYS = 100;
