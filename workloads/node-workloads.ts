/** Maelstrom workloads that have no built-in equivalent, for programs that speak Maelstrom's protocol (`--program`). */
import type { Workload, WorkloadContext, WorkloadOperation } from '../domain/model/workload.ts';
import type { Data } from '../impl/protocol.ts';
import { arrivals, sampleMember, serialOf } from './open-loop.ts';

/** Returns a planner that sends one operation type to random members. */
function plannerOf(f: string, valueAt: (index: number, random: WorkloadContext['random']) => Data): Workload['plan'] {
  return (context) =>
    arrivals(context).map((atMs, index) => ({
      atMs,
      member: sampleMember(context, atMs),
      f,
      value: valueAt(serialOf(context, index), context.random),
    }));
}

/** Few keys, so that each gets many operations. */
const KEYS = 5;

/** Plans `lin-kv`. Half of the compare-and-sets race with one at another member that expects the same value. */
function planLinKv(context: WorkloadContext): WorkloadOperation[] {
  const { random } = context;
  const last = new Map<string, number>();
  let serial = serialOf(context, 0);
  const operations = arrivals(context).flatMap((atMs): WorkloadOperation[] => {
    const member = sampleMember(context, atMs);
    const key = `k${random.int(KEYS)}`;
    const roll = random.next();
    if (roll < 0.5) return [{ atMs, member, f: 'read', value: { key } }];
    const from = last.get(key);
    const value = serial++;
    last.set(key, value);
    if (roll < 0.75 || from === undefined) return [{ atMs, member, f: 'write', value: { key, value } }];
    const cas = { atMs, member, f: 'cas', value: { key, from, to: value } };
    if (random.next() < 0.5) return [cas];
    return [cas, { ...cas, member: sampleMember(context, atMs, member), value: { key, from, to: serial++ } }];
  });
  // A compare-and-set must not create its key.
  const onMissingKey = { f: 'cas', value: { key: `k${KEYS}`, from: serial, to: serial + 1 } };
  return [...operations, ...operations.slice(-1).map((last) => ({ ...last, ...onMissingKey }))];
}

export const nodeWorkloads: readonly Workload[] = [
  {
    name: 'g-set',
    summary: 'numbers added to a grow-only set',
    operations: [{ f: 'add', doc: 'a unique number -> { origin, life, sequence }' }],
    defaultRate: () => 10,
    plan: plannerOf('add', (index) => index),
  },
  {
    name: 'g-counter',
    summary: 'numbers from 1 to 5 added to a grow-only counter',
    operations: [{ f: 'add', doc: 'a number' }],
    defaultRate: () => 10,
    plan: plannerOf('add', (_, random) => 1 + random.int(5)),
  },
  {
    name: 'pn-counter',
    summary: 'numbers from -5 to 5 added to a counter',
    operations: [{ f: 'add', doc: 'a number' }],
    defaultRate: () => 10,
    plan: plannerOf('add', (_, random) => random.int(11) - 5),
  },
  {
    name: 'echo',
    summary: 'strings that a member must echo',
    operations: [{ f: 'echo', doc: 'a string -> { echo }' }],
    defaultRate: () => 10,
    plan: plannerOf('echo', (index) => `please echo ${index}`),
  },
  {
    name: 'unique-ids',
    summary: 'requests for globally unique ids',
    operations: [{ f: 'generate', doc: 'null -> { id }' }],
    defaultRate: () => 100,
    plan: plannerOf('generate', () => null),
  },
  {
    name: 'lin-kv',
    summary: 'reads, writes and compare-and-set on a few keys',
    operations: [
      { f: 'write', doc: '{ key, value }, every value unique' },
      { f: 'read', doc: '{ key } -> { value }; value null where the key does not exist' },
      { f: 'cas', doc: '{ key, from, to }: writes `to` if the key contains `from`' },
    ],
    defaultRate: () => 20,
    plan: planLinKv,
  },
];

/**
 * Returns the number that an operation adds to a node's set, or undefined if the workload has no set. Maelstrom
 * programs broadcast numbers, but hearsay's broadcast values are strings, so the operation id is used there.
 */
export function elementOf(workload: string, operation: number, value: Data): number | undefined {
  if (workload === 'broadcast') return operation;
  return workload === 'g-set' ? (value as number) : undefined;
}
