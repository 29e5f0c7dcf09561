/**
 * The variants that repeated runs take turns among, with `--vary` or `--second-fault`. They are few and do not depend
 * on the seed, so that `init` measures every variant that a later test meets, and a gate has several pairs of each.
 */
import type { PartitionShape } from '../../nemesis/partition.ts';

export const VARIED = ['shape', 'duration', 'idle', 'address'] as const;
export type Varied = (typeof VARIED)[number];

export const SECOND_FAULTS = ['same', 'other', 'partition'] as const;
export type SecondFault = (typeof SECOND_FAULTS)[number];

export interface Variant {
  /** Counted from 1. */
  readonly number: number;
  /** Replaces the requested shape of a partition. */
  readonly shape?: PartitionShape | undefined;
  /** A factor on the length of each crash, pause and partition. */
  readonly duration?: number | undefined;
  /** From which members the idle ones are drawn. */
  readonly idle?: 'victims' | 'others' | undefined;
  /** A rollout with `same-address` moves members to new addresses all the same. */
  readonly address?: 'new' | undefined;
  /**
   * The second fault's times are fractions of the load. Its offset counts from when the first victims are ready again,
   * or have only `started`.
   */
  readonly second: { readonly offset: readonly [number, number]; readonly length: number; readonly gate?: 'started' };
}

const VARIANTS: readonly Omit<Variant, 'number'>[] = [
  // Peers have time to notice the first return.
  { second: { offset: [0.04, 0.1], length: 0.3 } },
  // A long outage leaves the most to catch up on.
  { shape: 'one', duration: 1.4, idle: 'victims', address: 'new', second: { offset: [0, 0.01], length: 0.15 } },
  { shape: 'one-way', second: { offset: [0, 0.02], length: 0.3 } },
  // A brief outage ends while peers are still deciding whether there is one.
  { duration: 0.25, address: 'new', second: { offset: [0, 0.04], length: 0.05 } },
  { shape: 'bridge', idle: 'others', address: 'new', second: { offset: [0, 0.04], length: 0.3, gate: 'started' } },
];

export const VARIANT_COUNT = VARIANTS.length;

export const hasVariants = ({ vary, secondFault }: { readonly vary?: unknown; readonly secondFault?: unknown }) =>
  (vary ?? secondFault) !== undefined;

interface VariantRequest {
  readonly vary?: readonly Varied[] | undefined;
  readonly secondFault?: readonly SecondFault[] | undefined;
  readonly stratum?: { readonly run: number } | undefined;
}

/** Returns a run's variant, with only the changes that were requested. */
export function variantOf(request: VariantRequest): Variant | undefined {
  if (!hasVariants(request)) return undefined;
  const index = ((request.stratum?.run ?? 1) - 1) % VARIANT_COUNT;
  const variant = VARIANTS[index] as Variant;
  const changes = (request.vary ?? []).map((name) => [name, variant[name]]);
  return { number: index + 1, second: variant.second, ...Object.fromEntries(changes) };
}
