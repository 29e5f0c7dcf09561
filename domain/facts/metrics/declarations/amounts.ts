/** What checkers count, whatever is claimed or excused. Claims only decide whether a count is a violation. */
import type { PropertyName } from '../../../model/properties/catalogue.ts';
import { type MetricSpec, number } from '../declaration.ts';

export interface AmountSpec extends Pick<MetricSpec, 'title' | 'doc' | 'sample' | 'operations'> {
  /** The property that judges these failures. */
  readonly property: PropertyName;
  /** Why no checker counted them. */
  readonly notDue: string;
  /** The failures are lost or wrong data. */
  readonly isData?: true;
  /** The minimum rise of the failed fraction that counts as a regression. Defaults to any. */
  readonly least?: number;
}

const FINAL_READS = 'the last final reads of the running members that are not Byzantine';
const KEYS = {
  operations: ['write', 'delete', 'add'],
  notDue: 'no key was written and read at the end',
  isData: true,
} as const;
const BROADCASTS = { operations: ['broadcast'], notDue: 'no broadcast was sent', isData: true } as const;

/** In the order of harm. */
export const AMOUNTS = {
  lost_keys: {
    ...KEYS,
    property: 'lost-writes',
    title: 'lost keys',
    doc: 'Keys whose last acknowledged write, or a later one, no member has at the end.',
    sample:
      `in ${FINAL_READS}: the keys with an acknowledged write or delete that some member could read, including write-once and preloaded ` +
      'keys. One is lost if each of those members has an older version or, without versions, a value whose writes all ended before the ' +
      'last acknowledged one began (a delete writes the empty value). Each acknowledged element of a set counts as a key',
  },
  unreadable_keys: {
    ...KEYS,
    property: 'final-availability',
    title: 'unreadable keys',
    doc: 'Keys of a real system that no member can read at the end.',
    sample: `in ${FINAL_READS}: the keys with an acknowledged write or delete, including write-once and preloaded keys`,
    notDue: 'no key of a real system was written',
  },
  diverged_keys: {
    ...KEYS,
    property: 'convergence',
    title: 'diverged keys',
    doc: 'Keys for which members have different values at the end.',
    sample:
      'the keys of lost_keys that at least two members could read. They differ in version or, without versions, in value',
    notDue: 'no key was written, or only one member could read each',
  },
  missed_deliveries: {
    ...BROADCASTS,
    property: 'coverage',
    title: 'missed deliveries',
    doc: 'Deliveries of accepted broadcasts to running members that never took place.',
    sample: 'the samples of delivery_ms: one receiver of one accepted broadcast. It is missed if it never completed',
    least: 0.005,
  },
  missed_while_down: {
    ...BROADCASTS,
    property: 'coverage',
    title: 'deliveries missed while down',
    doc: 'Deliveries to members that were down, which they did not catch up on once they were back.',
    sample:
      'the receivers of accepted broadcasts that delivery_ms leaves out because they were down. One is missed if it never delivered the broadcast',
    notDue: 'no broadcast was sent to a member that was down and came back',
    least: 0.005,
  },
  duplicate_deliveries: {
    ...BROADCASTS,
    property: 'delivery',
    title: 'duplicate deliveries',
    doc: 'Deliveries of a broadcast that the member had already delivered in the same life.',
    sample:
      'the deliveries at the origin and at other members, except those that delivery_ms leaves out as Byzantine or as losing their state',
  },
  stale_reads: {
    ...KEYS,
    operations: ['read'],
    property: 'stale-reads',
    title: 'stale reads',
    doc: 'Reads that missed a write which had been acknowledged, at any member, before they began.',
    sample:
      'the successful reads of keys by clients, at members that are not Byzantine. Older is meant as in lost_keys, without the deletes that began after the read',
    notDue: 'no key was read',
    least: 0.01,
  },
  unready_members: {
    property: 'readiness',
    title: 'members not ready',
    doc: 'Members that should run at the end, but are down, never responded, or are not ready after a deployment.',
    sample:
      'the members of the plan, except those that it removes or isolates permanently, or whose addition was skipped. A process that a ' +
      'deployment started must be ready, if members report their views and another one runs',
    notDue: 'no member runs at the end',
  },
  failed_starts: {
    property: 'no-crash',
    title: 'failed starts',
    doc: 'Processes that exited by themselves before they were up, or whose join was refused.',
    sample:
      'the processes that came up, and those that exited before that without a planned kill. A protocol is up once `init` has returned',
    notDue: 'no process started',
  },
  failed_stops: {
    property: 'no-crash',
    title: 'failed stops',
    doc: 'Processes that were told to leave or stop, and refused, crashed or had to be killed.',
    sample: 'the processes that a fault told to leave, or sent SIGTERM',
    notDue: 'no member was told to leave or stop',
  },
  failed_leaves: {
    property: 'graceful-leave',
    title: 'leaves seen as failures',
    doc: 'Observers that marked a member dead, and not left, after it had left.',
    sample:
      'each process that exited by itself after a leave that ended its life, with each observer that ran meanwhile, listed it, and ' +
      'then marked it left or dead. Leaves during packet loss or another severe fault are left out, as for the property graceful-leave',
    notDue: 'no observer marked a member that had left',
  },
  remaining_ghosts: {
    property: 'ghosts',
    title: 'remaining ghosts',
    doc: 'Entries of departed members and old incarnations in all views at the end.',
    sample:
      'the entries of all views that ghost_entries counts. The denominator is the number of views times that of the old ids that were ' +
      'ever listed (without ids: of the members with such a life), and at least the count and 1',
    notDue: 'no final view listed its entries',
  },
} as const satisfies Readonly<Record<string, AmountSpec>>;

export type AmountName = keyof typeof AMOUNTS;

export const AMOUNT_SPECS: ReadonlyMap<string, AmountSpec> = new Map(Object.entries(AMOUNTS));

export const AMOUNT_METRICS: readonly MetricSpec[] = [...AMOUNT_SPECS].map(
  ([name, { title, doc, sample, operations }]) =>
    number(name, 'count', [], { title, doc, sample, ...(operations && { operations }), resolution: { text: 'exact' } }),
);
