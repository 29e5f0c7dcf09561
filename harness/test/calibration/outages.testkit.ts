/** Known truths for the metrics of outages. */
import type { Plan } from '../../../domain/model/plan.ts';
import type { Calibration, Truth } from './calibration.testkit.ts';

/**
 * The share of the planned operations that are due in [fromMs, untilMs) and use a key of the last of `shards` shards.
 */
function shareHit({ operations }: Plan, fromMs: number, untilMs: number, shards: number): number {
  const hit = operations.filter(({ atMs, value }) => {
    const shard = Number((value as { readonly key: string }).key.slice(1)) % shards;
    return shard === shards - 1 && atMs >= fromMs && atMs < untilMs;
  });
  return hit.length / operations.length;
}

/** When broadcasts are due at n3 between 2 and 13 s. */
const sentInOutage = ({ operations }: Plan): number[] =>
  operations.flatMap(({ member, atMs }) => (member === 'n3' && atMs >= 2000 && atMs < 13_000 ? atMs : []));

function fromFirstSent(plan: Plan, untilMs: number, laterMs: number): Truth {
  const ms = untilMs - Math.min(...sentInOutage(plan));
  return [ms, ms + laterMs];
}

const all = <T>(truth: T) => ({ write_outage_ms: truth, read_outage_ms: truth, outage_ms: truth });

export const OUTAGES_CALIBRATIONS: readonly Calibration[] = [
  { name: 'no outage', protocol: 'exact-store', truths: { ...all(0), failed_share: 0, outage_share: 0 } },
  {
    name: 'all keys are refused for 4 s',
    protocol: 'exact-store',
    settings: { downForMs: 4000 },
    truths: {
      ...all(4000),
      'register/outage_ms': 4000,
      outage_share: 1,
      failed_share: (plan) => shareHit(plan, 8000, 12_000, 1),
    },
  },
  {
    name: 'one shard of three is refused for 4 s',
    protocol: 'exact-store',
    settings: { downAtMs: 2000, downForMs: 4000, shards: 3 },
    flags: ['--time', '8s'],
    // The probed keys are k0 to k39.
    truths: { ...all(4000), failed_share: (plan) => shareHit(plan, 2000, 6000, 3), outage_share: 13 / 40 },
    isAlsoReal: true,
  },
  {
    name: 'one shard of 45, which no operation meets in that time, is refused for 4 s',
    protocol: 'exact-store',
    settings: { downForMs: 4000, shards: 45 },
    truths: all(4000),
  },
  {
    name: 'requests wait for 4 s, and then succeed',
    protocol: 'exact-store',
    settings: { downForMs: 4000, waits: 1 },
    truths: { ...all(4000), failed_share: 0 },
  },
  {
    name: 'requests wait for 600 ms',
    protocol: 'exact-store',
    settings: { downForMs: 600, waits: 1 },
    truths: all(600),
  },
  {
    name: 'requests wait for 15 s, three times their timeout',
    protocol: 'exact-store',
    settings: { downAtMs: 2000, downForMs: 15_000, waits: 1 },
    truths: { ...all(15_000), failed_share: (plan) => shareHit(plan, 2000, 12_000, 1) },
  },
  {
    name: 'an outage of 4 s beside a killed and a paused member, which have none',
    protocol: 'exact-store',
    settings: { downForMs: 4000 },
    flags: ['--kill', 'n2', '--pause', 'n3'],
    truths: { ...all(4000), outage_share: 1 },
  },
  {
    name: 'one member refuses its sparse broadcasts for 11 s',
    protocol: 'exact-broadcast',
    settings: { outageMs: 11_000 },
    truths: { outage_ms: (plan) => fromFirstSent(plan, Math.max(...sentInOutage(plan)), 250) },
  },
  {
    name: 'one member accepts broadcasts for 11 s before it sends them',
    protocol: 'exact-broadcast',
    settings: { outageMs: 11_000, holds: 1 },
    // A member boots in 5 ms, and a delivery takes 200 ms.
    truths: {
      outage_ms: (plan) => fromFirstSent(plan, 13_205, 1),
      failed_share: 0,
    },
  },
  {
    name: 'broadcasts that always take 3 s, and those of an isolated member, are no outage',
    protocol: 'exact-broadcast',
    settings: { delayMs: 3000 },
    flags: ['--partition', 'one'],
    truths: { outage_ms: 0 },
  },
  {
    name: 'a shard is refused from 8 s on, and never served again',
    protocol: 'exact-store',
    settings: { downForMs: 600_000, shards: 3 },
    // The load ends at 20 s, and the run within the protocol's deadline of 3 s.
    truths: all({ neverWithin: [12_000, 15_000] as const }),
  },
];
