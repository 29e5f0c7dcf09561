/**
 * Search coverage: fault kinds, pairs of kinds that overlapped in time, and the protocols' `sometimes` conditions
 * (states that some run should reach).
 */

import { isGoService } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { preempt } from '../../nemesis/preempt.ts';
import {
  DEPLOYMENT_KINDS,
  isByzantineBehaviour,
  type PlannedFault,
  PROTOCOL_FAULT_KINDS,
  SYSTEM_CALL_KINDS,
} from '../../nemesis/registry.ts';

/** The number of trials that covered each key. Keys are in order of first occurrence. */
export interface Coverage {
  readonly kinds: Record<string, number>;
  /** `kind+kind`, in alphabetical order; the same kind twice if two of its faults overlap. */
  readonly overlaps: Record<string, number>;
  /** `protocol: condition`. */
  readonly sometimes: Record<string, number>;
}

export function emptyCoverage(): Coverage {
  return { kinds: {}, overlaps: {}, sometimes: {} };
}

export function addCoverage(into: Coverage, more: Coverage): void {
  for (const field of ['kinds', 'overlaps', 'sometimes'] as const) {
    for (const [key, count] of Object.entries(more[field])) into[field][key] = (into[field][key] ?? 0) + count;
  }
}

/** Returns the kinds of these faults, and the pairs of kinds that are active at the same time. */
export function coverageOf(faults: readonly PlannedFault[]): Pick<Coverage, 'kinds' | 'overlaps'> {
  const kinds: Record<string, number> = {};
  const overlaps: Record<string, number> = {};
  faults.forEach((fault, index) => {
    kinds[fault.type] = 1;
    for (const other of faults.slice(0, index)) {
      if (fault.atMs < other.untilMs && other.atMs < fault.untilMs) overlaps[pairOf(fault.type, other.type)] = 1;
    }
  });
  return { kinds, overlaps };
}

function pairOf(a: string, b: string): string {
  return a < b ? `${a}+${b}` : `${b}+${a}`;
}

/**
 * Records which `sometimes` conditions (states that some run should reach) a run reached. One with `during` counts only
 * while a fault of such a kind is active.
 */
export class SometimesTracker {
  readonly #protocols: ReadonlyMap<string, AnyProtocol>;
  readonly #faults: ReadonlyMap<string, PlannedFault>;
  readonly #activeFaults = new Map<string, number>();
  /** Conditions already recorded, by protocol. Protocols report them repeatedly. */
  readonly #recorded = new Map<string, Set<string>>();
  readonly reached: Record<string, number> = {};

  constructor(plan: Plan, protocols: ReadonlyMap<string, AnyProtocol>) {
    this.#protocols = protocols;
    this.#faults = new Map(plan.faults.map((fault) => [fault.id, fault]));
  }

  fault(id: string, event: 'start' | 'end'): void {
    const kind = this.#faults.get(id)?.type ?? id;
    this.#activeFaults.set(kind, (this.#activeFaults.get(kind) ?? 0) + (event === 'start' ? 1 : -1));
  }

  reach(protocol: string, condition: string): void {
    const recorded = this.#recorded.get(protocol);
    if (recorded?.has(condition)) return;
    const during = this.#protocols.get(protocol)?.sometimes?.[condition]?.during;
    if (during !== undefined && !during.some((kind) => (this.#activeFaults.get(kind) ?? 0) > 0)) return;
    this.#recorded.set(protocol, (recorded ?? new Set<string>()).add(condition));
    this.reached[`${protocol}: ${condition}`] = 1;
  }
}

type Coverable = Readonly<Record<keyof Coverage, readonly string[]>>;

/** Returns everything that a search over these protocols could cover. */
export function coverable(protocols: readonly AnyProtocol[], deploys = false): Coverable {
  const canBeByzantine = protocols.some((protocol) => protocol.byzantineBehaviours !== undefined);
  const kinds = [
    ...PROTOCOL_FAULT_KINDS,
    ...(protocols.some(isGoService) ? [...SYSTEM_CALL_KINDS, preempt] : []),
    ...(deploys ? DEPLOYMENT_KINDS : []),
  ]
    .map(({ type }) => type)
    .filter((kind) => canBeByzantine || !isByzantineBehaviour(kind));
  return coverableBy(kinds, protocols);
}

/** Returns everything that a search with these fault kinds could cover. */
export function coverableBy(kinds: readonly string[], protocols: readonly AnyProtocol[] = []): Coverable {
  return {
    kinds,
    overlaps: kinds.flatMap((kind, index) => kinds.slice(index + 1).map((other) => pairOf(kind, other))),
    sometimes: protocols.flatMap((protocol) =>
      Object.keys(protocol.sometimes ?? {}).map((condition) => `${protocol.name}: ${condition}`),
    ),
  };
}
