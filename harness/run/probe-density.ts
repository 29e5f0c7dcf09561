/**
 * Decides how often each path of a real system is probed, so that many keys are covered with few requests. The bounds
 * of the longest outage need only three things: a dense path at each member, a look at all paths just before and after
 * a change, and the end of the oldest failure.
 */
import { NS_PER_MS } from '../../util/time-units.ts';
import type { PacedPath } from './probe-pacing.ts';

/** The interval of all other paths. */
const SPARSE_NS = 2000 * NS_PER_MS;
/**
 * A path is probed in every round for this long after it first fails, so that two chance failures are not taken for an
 * outage.
 */
const CONFIRM_NS = 300 * NS_PER_MS;
/**
 * A member's first key is probed in every round until a fault has caused an outage. Shorter gaps cannot raise its upper
 * bound then.
 */
const [OUTAGE_FRACTION, MIN_RELAXED_NS, MAX_RELAXED_NS] = [0.125, 100 * NS_PER_MS, 1000 * NS_PER_MS];
/** All paths are probed in the round that is this far ahead of a planned fault. */
const [MIN_LEAD_NS, MAX_LEAD_NS] = [100 * NS_PER_MS, 200 * NS_PER_MS];

/** After so many faults in a row without an outage, first keys are probed at this interval while faults only repeat. */
const [HARMLESS_FAULTS, REPEATED_NS] = [3, 450 * NS_PER_MS];

/**
 * A run with more such faults than that is measured no better if it has no outage. Until it has one, the interval is this
 * fraction of the time since the faults changed or a probe failed.
 */
const QUIET_FRACTION = 1 / 6;

export interface SampledPath extends PacedPath {
  readonly f: 'read' | 'write';
  readonly isFirstKey: boolean;
}

export class ProbeDensity {
  /** When the planned faults begin, latest first. */
  readonly #faultsAt: number[];
  /** When each failing path began to fail, oldest first. */
  readonly #failing = { read: new Map<SampledPath, number>(), write: new Map<SampledPath, number>() };
  /** The longest outage since the latest fault began. */
  #longest = { read: 0, write: 0 };
  #faultAt = 0;
  /** How many faults have begun since a path was last failing. */
  #faultsSinceOutage = 0;
  #isRepetition = false;
  /** Paths that were last probed before these times are due: all of them, and those that fail. */
  #sweptAt = 0;
  #recoveredAt = 0;
  #changedAt = 0;
  #isQuiet: boolean;

  /** `repeatedFaults` counts those that the plan's steps inject in a `repeat`. */
  constructor(faultsAtMs: readonly number[], repeatedFaults = 0) {
    this.#isQuiet = repeatedFaults > HARMLESS_FAULTS;
    this.#faultsAt = faultsAtMs.map((ms) => ms * NS_PER_MS).sort((a, b) => b - a);
  }

  /** Call in each round. */
  advance(now: number): void {
    while ((this.#faultsAt.at(-1) ?? Infinity) <= now + MAX_LEAD_NS) {
      if ((this.#faultsAt.pop() ?? 0) > now + MIN_LEAD_NS) this.#sweptAt = now;
    }
    for (const f of ['read', 'write'] as const) {
      const [since = now] = this.#failing[f].values();
      if (this.#failing[f].size > 0) [this.#faultsSinceOutage, this.#changedAt] = [0, now];
      if (now - since > CONFIRM_NS) this.#isQuiet = false;
      this.#longest[f] = Math.max(this.#longest[f], now - Math.max(since, this.#faultAt));
    }
  }

  memberExited(now: number): void {
    this.#sweptAt = now;
  }

  faultsChanged(now: number): void {
    this.#changedAt = now;
  }

  /** With `isRepetition`, the same step has injected its fault before. */
  faultBegan(now: number, isRepetition: boolean): void {
    this.#sweptAt = now;
    this.#isRepetition = isRepetition;
    this.#faultsSinceOutage++;
    this.#faultAt = now;
    this.#longest = { read: 0, write: 0 };
  }

  failed(path: SampledPath, since: number): void {
    if (!this.#failing[path.f].has(path)) this.#failing[path.f].set(path, since);
  }

  /** Call when a path succeeds, or its member stops running. Returns whether the other failing paths are due now. */
  recovered(path: SampledPath, now: number): boolean {
    const [oldest] = this.#failing[path.f].keys();
    if (path === oldest) this.#recoveredAt = now;
    this.#failing[path.f].delete(path);
    return path === oldest;
  }

  /** Returns the paths that are probed in every round, and those of the others that are due. */
  select<Path extends SampledPath>(paths: readonly Path[], now: number): [dense: Path[], due: Path[]] {
    const intervalOf = (path: Path): number => {
      const since = this.#failing[path.f].get(path);
      const [oldest] = this.#failing[path.f].keys();
      if (since !== undefined) return path === oldest || now - since < CONFIRM_NS ? 0 : SPARSE_NS;
      if (!path.isFirstKey) return SPARSE_NS;
      if (this.#isRepetition && this.#faultsSinceOutage > HARMLESS_FAULTS) return REPEATED_NS;
      const relaxed = this.#isQuiet
        ? Math.min(REPEATED_NS, QUIET_FRACTION * (now - this.#changedAt))
        : Math.min(MAX_RELAXED_NS, OUTAGE_FRACTION * this.#longest[path.f]);
      return relaxed < MIN_RELAXED_NS ? 0 : relaxed;
    };
    const isDue = (path: Path): boolean => {
      const sentAt = path.last?.sentAt ?? -Infinity;
      const askedAt = Math.max(this.#sweptAt, this.#failing[path.f].has(path) ? this.#recoveredAt : 0);
      return sentAt < askedAt || now - sentAt >= intervalOf(path);
    };
    return [
      paths.filter((path) => intervalOf(path) === 0),
      paths.filter((path) => intervalOf(path) > 0 && isDue(path)),
    ];
  }
}
