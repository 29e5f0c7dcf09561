/**
 * Shrinks a failing plan to a small one that violates the same property: fewer protocols, members, faults and
 * operations, a shorter load, shorter and weaker faults, default settings. If many faults or operations remain, it
 * tries fewer but larger ones. Deterministic, and idempotent on a fully shrunk plan: every step leaves fewer items, or
 * as many with one of them smaller.
 */

import { digestOf } from '../../../domain/model/canonical-json.ts';
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import type { Data } from '../../../impl/protocol.ts';
import { type LinkBlock, linksOf, targetsOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { byzantineBehaviourOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { smallerCalls } from '../api/smaller-calls.ts';
import { withLargeValue, withSmallerValue } from '../generate/larger-values.ts';
import { ddmin } from './ddmin.ts';
import { isReadable, READABLE, regeneratedPlans } from './regenerate-plan.ts';
import { likelierFaults, simplerFaults } from './simpler-fault.ts';
import { HEAL_STEP_MS, withChannels, withCore, withFaults, withHealAt, withMembers } from './smaller-plan.ts';

export interface ShrinkOptions {
  readonly plan: Plan;
  /** Whether the plan violates the target property. False for a malformed plan. */
  fails(plan: Plan): boolean;
  /** Returns the default settings of the named protocol. If undefined, the plan keeps its settings. */
  defaultSettings?(protocol: string): Readonly<Record<string, Data>> | undefined;
  /** Returns the Byzantine behaviours of the named protocol. */
  behavioursOf?(protocol: string): readonly string[];
  /** Budget of simulation runs. */
  readonly maxRuns: number;
  /** Maximum number of small plans to sample per attempt. */
  readonly maxRegenerated?: number | undefined;
  /** Whether the time budget is used up. Shrinking then returns the smallest plan so far. */
  readonly isOver?: (() => boolean) | undefined;
  onStep?(step: ShrinkStep): void;
}

export interface ShrinkStep {
  /** The kind of step: `drop faults`, `fewer members`, ... */
  readonly what: string;
  readonly plan: Plan;
  readonly runs: number;
}

export interface ShrinkResult {
  readonly plan: Plan;
  readonly runs: number;
  /** No step can shrink the plan further. False if the run or time budget ran out first. */
  readonly minimal: boolean;
}

const MIN_MEMBERS = 2;
const MIN_LOAD_MS = 1000;
/** Nobody reads more operations than this, so their times are not worth rounding. */
const MAX_ROUNDED_OPERATIONS = 20;
/**
 * Granularity of the first, coarse ddmin pass over faults and operations, before small plans are sampled from the rest.
 */
const COARSE_PIECES = 8;
/** Maximum number of small plans sampled from the current one per attempt. They are cheap to run. */
const MAX_REGENERATED = 1000;
/** The same for Go libraries and services, whose runs take so long that no time would be left for the other steps. */
export const FEW_REGENERATED = 10;

/** Shrinks `options.plan`, which must fail. */
export function shrink(options: ShrinkOptions): ShrinkResult {
  const state = new Shrinker(options);
  for (;;) {
    const before = state.plan;
    state.pass();
    if (state.isExhausted) return { plan: state.plan, runs: state.runs, minimal: false };
    if (state.plan === before) return { plan: state.plan, runs: state.runs, minimal: true };
  }
}

class Shrinker {
  plan: Plan;
  runs = 0;
  readonly #options: ShrinkOptions;
  /** Digests of candidates that did not fail, because later passes would try them again. */
  readonly #passed = new Set<string>();

  constructor(options: ShrinkOptions) {
    this.#options = options;
    this.plan = options.plan;
  }

  get isExhausted(): boolean {
    return this.runs >= this.#options.maxRuns || this.#options.isOver?.() === true;
  }

  /** Tries every step once, starting with those that remove the most, because they make the later ones cheaper. */
  pass(): void {
    this.#dropChannels();
    this.#largerCore();
    this.#restoreDefaults();
    // Truncate the plan after the failure, which cannot change what happens before it.
    this.#shorterLoad();
    this.#dropFaults(COARSE_PIECES);
    this.#dropOperations(COARSE_PIECES);
    if (!isReadable(this.plan, 2)) this.#regenerate();
    this.#dropFaults();
    this.#dropOperations();
    this.#shorterLoad();
    this.#dropMembers();
    this.#dropOptions();
    this.#fewerLargerValues();
    this.#smallerValues();
    this.#mergeFaults();
    this.#raiseProbabilities();
    this.#swapBehaviours();
    // Regenerate before narrowing the faults: a plan narrowed to one moment leaves little to sample from.
    if (!isReadable(this.plan)) this.#regenerate();
    this.#simplifyFaults();
    this.#roundOperations();
    if (!isReadable(this.plan)) this.#regenerate();
  }

  /** Adopts the candidate as the current plan if it still fails. */
  #try(what: string, candidate: Plan): boolean {
    if (this.isExhausted) return false;
    const key = digestOf(candidate as unknown as Data);
    if (this.#passed.has(key)) return false;
    this.runs++;
    if (!this.#options.fails(candidate)) {
      this.#passed.add(key);
      return false;
    }
    this.plan = candidate;
    this.#options.onStep?.({ what, plan: candidate, runs: this.runs });
    return true;
  }

  /**
   * Minimizes `items` with ddmin. `build` makes the candidate plan for a subset, or returns undefined if there is none.
   */
  #minimize<T>(
    what: string,
    items: readonly T[],
    build: (subset: readonly T[]) => Plan | undefined,
    maxPieces?: number | undefined,
  ): void {
    const test = (subset: readonly T[]): boolean => {
      const candidate = subset.length < items.length ? build(subset) : undefined;
      return candidate !== undefined && this.#try(what, candidate);
    };
    ddmin(items, test, maxPieces);
  }

  #dropChannels(): void {
    const { plan } = this;
    if (plan.channels.length < 2) return;
    const names = plan.channels.map((channel) => channel.name);
    this.#minimize('drop protocols', names, (subset) =>
      subset.length === 0 ? undefined : withChannels(plan, new Set(subset)),
    );
  }

  /**
   * If only a core of the members is healed (liveness mode), tries healing all, or else adding the others to the core
   * one at a time.
   */
  #largerCore(): void {
    const { core } = this.plan.closing;
    if (core === undefined) return;
    const tryCore = (wider: readonly string[] | undefined): boolean =>
      this.#try('larger liveness core', { ...this.plan, closing: withCore(this.plan.closing, wider) });
    if (tryCore(undefined)) return;
    for (const name of nonCoreMembers(this.plan)) {
      const currentCore = this.plan.closing.core ?? [];
      tryCore(
        this.plan.members.map((member) => member.name).filter((other) => other === name || currentCore.includes(other)),
      );
    }
  }

  #restoreDefaults(): void {
    const defaults = this.plan.channels.map(({ protocol }) => this.#options.defaultSettings?.(protocol));
    this.plan.channels.forEach((channel, at) => {
      const settings = defaults[at];
      if (settings === undefined) return;
      const differing = Object.keys(channel.settings).filter(
        (key) => settings[key] !== undefined && settings[key] !== channel.settings[key],
      );
      const { plan } = this;
      this.#minimize('default settings', differing, (kept) => {
        const mixed = { ...channel.settings };
        for (const key of differing) if (!kept.includes(key)) mixed[key] = settings[key] ?? mixed[key] ?? null;
        return { ...plan, channels: plan.channels.with(at, { ...channel, settings: mixed }) };
      });
    });
  }

  #dropOptions(): void {
    this.plan.channels.forEach((channel, at) => {
      const { plan } = this;
      this.#minimize('drop options', Object.entries(channel.options ?? {}), (kept) => ({
        ...plan,
        channels: plan.channels.with(at, { ...channel, options: Object.fromEntries(kept) }),
      }));
    });
  }

  #dropFaults(maxPieces?: number): void {
    const { plan } = this;
    this.#minimize('drop faults', plan.faults, (subset) => withFaults(plan, subset), maxPieces);
  }

  #dropOperations(maxPieces?: number): void {
    const { plan } = this;
    this.#minimize('drop operations', plan.operations, (subset) => ({ ...plan, operations: subset }), maxPieces);
  }

  #regenerate(): void {
    for (const candidate of regeneratedPlans(this.plan, this.#options.maxRegenerated ?? MAX_REGENERATED)) {
      if (this.isExhausted || this.#try('regenerate the plan', candidate)) return;
    }
  }

  #shorterLoad(): void {
    for (let isShorter = true; isShorter;) {
      const { healAtMs } = this.plan.closing;
      const lastMs = Math.max(
        0,
        // Ignore Byzantine faults that last until the heal: they move with it.
        ...this.plan.faults
          .filter((fault) => byzantineBehaviourOf(fault) === undefined || fault.untilMs < healAtMs)
          .map((fault) => fault.untilMs),
        ...this.plan.operations.map((operation) => operation.atMs + 1),
      );
      const healTimes = [lastMs, healAtMs / 4, healAtMs / 2, (3 * healAtMs) / 4, (7 * healAtMs) / 8];
      isShorter = healTimes
        .map((atMs) => Math.max(MIN_LOAD_MS, Math.ceil(atMs / HEAL_STEP_MS) * HEAL_STEP_MS))
        .filter((atMs) => atMs < healAtMs)
        .some((atMs) => this.#try('shorter load', withHealAt(this.plan, atMs)));
    }
  }

  #dropMembers(): void {
    // Start with the last member, because the first ones are the seeds that others join through.
    for (const { name } of this.plan.members.toReversed()) this.#tryWithout([name]);
    for (let isFewer = true; isFewer;) isFewer = groupsToDrop(this.plan).some((group) => this.#tryWithout(group));
  }

  /** Tries removing the members with their operations, and then with the operations reassigned to another member. */
  #tryWithout(group: readonly string[]): boolean {
    const { plan } = this;
    const rest = new Set(plan.members.map(({ name }) => name).filter((name) => !group.includes(name)));
    if (rest.size < MIN_MEMBERS) return false;
    if (this.#try('fewer members', withMembers(plan, rest))) return true;
    if (!plan.operations.some(({ member }) => group.includes(member))) return false;
    return this.#try('fewer members', withMembers(plan, rest, busiestMember(plan, rest)));
  }

  #fewerLargerValues(): void {
    const { plan } = this;
    if (plan.operations.length <= READABLE.operations) return;
    const large = plan.operations.map(withLargeValue);
    this.#minimize('fewer, larger values', large, (subset) => ({ ...plan, operations: subset }));
  }

  #smallerValues(): void {
    this.plan.operations.forEach((_, at) => {
      for (let isSmaller = true; isSmaller;) {
        const { operations } = this.plan;
        const operation = operations[at];
        const candidates = operation === undefined ? [] : [...withSmallerValue(operation), ...smallerCalls(operation)];
        isSmaller = candidates.some((smaller) =>
          this.#try('smaller values', { ...this.plan, operations: operations.with(at, smaller) }),
        );
      }
    });
  }

  #raiseProbabilities(): void {
    for (const { id } of this.plan.faults) {
      for (let at = 0; this.plan.operations.length > READABLE.operations; at++) {
        const { plan } = this;
        const index = plan.faults.findIndex((fault) => fault.id === id);
        const fault = plan.faults[index];
        const likelier = fault && likelierFaults(fault)[at];
        if (likelier === undefined) break;
        const changed = withFaults(plan, plan.faults.with(index, likelier));
        const withOperations = (operations: Plan['operations']): Plan => ({ ...changed, operations });
        this.#minimize('fewer operations, likelier fault', plan.operations, withOperations);
      }
    }
  }

  /** Tries other Byzantine behaviours: one may need many additional faults where another needs none. */
  #swapBehaviours(): void {
    for (const { id } of this.plan.faults) {
      for (let at = 0; !isReadable(this.plan); at++) {
        const { plan } = this;
        const index = plan.faults.findIndex((fault) => fault.id === id);
        const fault = plan.faults[index];
        const byzantineBehaviour = fault && byzantineBehaviourOf(fault);
        const behaviour = byzantineBehaviour && this.#byzantineBehaviours(byzantineBehaviour.channel)[at];
        if (fault === undefined || behaviour === undefined) break;
        const faults = plan.faults.with(index, { ...fault, behaviour } as typeof fault);
        this.#minimize('fewer faults, other behaviour', faults, (subset) => withFaults(plan, subset));
        const { plan: changed } = this;
        if (changed === plan) continue;
        this.#minimize('drop operations', changed.operations, (subset) => ({ ...changed, operations: subset }));
      }
    }
  }

  #byzantineBehaviours(channel: string): readonly string[] {
    const protocol = this.plan.channels.find(({ name }) => name === channel)?.protocol;
    return protocol === undefined ? [] : (this.#options.behavioursOf?.(protocol) ?? []);
  }

  #mergeFaults(): void {
    for (let isFewer = true; isFewer && this.plan.faults.length > READABLE.faults;) {
      const { plan } = this;
      isFewer = plan.faults.some((fault, at) =>
        plan.faults.slice(at + 1).some((other) =>
          mergedFaults(fault, other).some((joined) => {
            const rest = plan.faults.with(at, joined).filter((one) => one !== other);
            return this.#try('merge faults', withFaults(plan, rest));
          }),
        ),
      );
    }
  }

  #simplifyFaults(): void {
    const names = this.plan.members.map(({ name }) => name);
    for (const { id } of this.plan.faults) {
      for (let isSimpler = true; isSimpler;) {
        const at = this.plan.faults.findIndex((fault) => fault.id === id);
        const fault = this.plan.faults[at];
        if (fault === undefined) break;
        isSimpler = simplerFaults(fault, names).some((simpler) =>
          this.#try(`narrow ${id}`, withFaults(this.plan, this.plan.faults.with(at, simpler))),
        );
      }
    }
  }

  /** Rounds the times of operations down, if there are few enough for a person to read. */
  #roundOperations(): void {
    const { operations } = this.plan;
    if (operations.length > MAX_ROUNDED_OPERATIONS) return;
    operations.forEach((operation, at) => {
      for (const unitMs of [1000, 100]) {
        const atMs = Math.floor(operation.atMs / unitMs) * unitMs;
        if (atMs === operation.atMs) return;
        const moved = this.plan.operations.with(at, { ...operation, atMs });
        if (isSortedByTime(moved) && this.#try('rounder times', { ...this.plan, operations: moved })) return;
      }
    });
  }
}

function isSortedByTime(operations: readonly PlannedOperation[]): boolean {
  return operations.every((operation, i) => i === 0 || (operations[i - 1]?.atMs ?? 0) <= operation.atMs);
}

/**
 * Shrinking of members that can only be removed from a plan together. Returns all pairs, and the triples that include a
 * Byzantine member, last members first. Quorums depend on ratios: a plan that fails with 7 members (2 Byzantine) may
 * pass with 6 and fail again with 5 (1 Byzantine).
 */
function groupsToDrop(plan: Plan): readonly (readonly string[])[] {
  const names = plan.members.map(({ name }) => name).reverse();
  const byzantineMembers = new Set(
    plan.faults.flatMap((fault) => (byzantineBehaviourOf(fault) === undefined ? [] : targetsOf(fault))),
  );
  const pairs = names.flatMap((one, at) => names.slice(at + 1).map((other) => [one, other]));
  const triples = pairs.flatMap(([one = '', other = '']) =>
    names.slice(names.indexOf(other) + 1).map((third) => [one, other, third]),
  );
  return [...pairs, ...triples.filter((group) => group.some((name) => byzantineMembers.has(name)))];
}

/** Returns the member of `names` with the most operations; on a tie, the first. */
function busiestMember({ members, operations }: Plan, names: ReadonlySet<string>): string | undefined {
  const counts = new Map(members.filter(({ name }) => names.has(name)).map(({ name }) => [name, 0]));
  for (const { member } of operations) {
    const count = counts.get(member);
    if (count !== undefined) counts.set(member, count + 1);
  }
  const max = Math.max(...counts.values());
  return [...counts].find(([, count]) => count === max)?.[0];
}

/**
 * Shrinking step that merges two faults of the same kind into one. Returns candidates that span both faults' windows,
 * on the targets of the first, of the second, or of both. Empty if the faults differ in kind or intensity.
 */
function mergedFaults(a: PlannedFault, b: PlannedFault): readonly PlannedFault[] {
  if (JSON.stringify(intensityOf(a)) !== JSON.stringify(intensityOf(b))) return [];
  const window = { atMs: Math.min(a.atMs, b.atMs), untilMs: Math.max(a.untilMs, b.untilMs) };
  const one = { ...a, ...window };
  const other = { ...b, id: a.id, ...window };
  return [one, other, ...onUnionOfTargets(one, other)];
}

/** Returns one fault on the union of both faults' targets or links; none if either already covers all links. */
function onUnionOfTargets(one: PlannedFault, other: PlannedFault): readonly PlannedFault[] {
  const [links, otherLinks] = [linksOf(one), linksOf(other)];
  if (links === undefined || otherLinks === undefined) {
    return [{ ...one, targets: [...new Set([...targetsOf(one), ...targetsOf(other)])] }];
  }
  return links === 'all' || otherLinks === 'all' ? [] : [withLinks(one, distinct([...links, ...otherLinks]))];
}

/** Returns the fault's kind and intensity: all fields except its id, window and targets. */
function intensityOf(fault: PlannedFault): unknown {
  const ignored = new Set(['id', 'atMs', 'untilMs', 'targets', 'links', 'cuts', 'shape']);
  return Object.entries(fault)
    .filter(([key]) => !ignored.has(key))
    .sort(([x], [y]) => (x < y ? -1 : 1));
}

function distinct(blocks: readonly LinkBlock[]): readonly LinkBlock[] {
  return [...new Map(blocks.map((block) => [JSON.stringify([block.from, block.to]), block])).values()];
}
