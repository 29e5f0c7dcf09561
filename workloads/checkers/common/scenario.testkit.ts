/** A `TestHistory` whose lines may be written in any order, and whose plan can be amended. Times are in ms. */
import type { CreateChecker } from '../../../domain/facts/checker.ts';
import { TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

const timeOf = (line: HistoryLine): number => ('time' in line ? line.time : 0);

export class Scenario extends TestHistory {
  readonly #amendments: Partial<Plan>;

  /** Each fault starts and ends as planned. Its effects on processes are up to the test. */
  constructor(options: TestOptions, amendments: Partial<Plan> = {}) {
    super(options);
    this.#amendments = amendments;
    for (const { id, type, atMs, untilMs } of options.faults ?? [])
      this.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  }

  override get plan(): Plan {
    return { ...super.plan, ...this.#amendments };
  }

  event(atMs: number, member: string, event: MemberLine['event'], extra: Partial<MemberLine> = {}): this {
    return this.add({ type: 'member', time: atMs * 1e6, member, life: 1, event, ...extra });
  }

  /** Changes an entry in the observer's view, in the first protocol. */
  mark(atMs: number, observer: string, subject: string, status: MemberStatus, subjectLife = 1): this {
    const channel = this.options.channels[0]?.name ?? '';
    return this.observe(atMs, observer, channel, { kind: 'status', subject, subjectLife, status, incarnation: 0 });
  }

  /** These members list each other as alive from time 0. */
  meet(members = this.members, life = 1): this {
    for (const observer of members) for (const subject of members) this.mark(0, observer, subject, 'alive', life);
    return this;
  }

  /** The adapter cannot read the member's view. */
  silent(member: string, fromMs: number, untilMs: number): this {
    const line = { type: 'process', member, life: 1 } as const;
    this.add({ ...line, time: fromMs * 1e6, event: 'unresponsive', since: fromMs * 1e6 });
    return this.add({ ...line, time: untilMs * 1e6, event: 'responsive' });
  }

  /** The controller loses `lateMs` of the interval, by default all of it. */
  stall(fromMs: number, untilMs: number, lateMs = untilMs - fromMs): this {
    return this.add({ type: 'lateness', since: fromMs * 1e6, time: untilMs * 1e6, lateMs });
  }

  /** Heals at 10 s, and completes the run at `atMs`. */
  finish(atMs = 20_000): this {
    return this.phase(10_000, 'heal').phase(atMs, 'final').end(atMs);
  }

  /** Returns the context after the last line. */
  replay() {
    const context = this.context();
    for (const line of this.#sorted()) context.facts.line(line);
    return context;
  }

  override check(create: CreateChecker): readonly PropertyResult[] {
    this.#sorted();
    return super.check(create);
  }

  amounts(create: CreateChecker) {
    const amounts: unknown[] = [];
    this.check((context) => {
      const checker = create(context);
      const end = () => {
        amounts.push(...(checker.amounts?.() ?? []));
        return [];
      };
      return { ...checker, end };
    });
    return amounts;
  }

  #sorted(): readonly HistoryLine[] {
    return this.lines.sort((a, b) => timeOf(a) - timeOf(b));
  }
}

/** Returns the forms of a result's violations, or its verdict if it has none. */
export const outcomeOf = (result: PropertyResult | undefined): string | undefined =>
  result?.forms?.map(({ form }) => form).join() || result?.verdict;

export const kill = (
  targets: readonly string[],
  atMs: number,
  untilMs: number,
  restart: 'with-state' | 'without-state' | 'never' = 'with-state',
): PlannedFault => ({ id: `kill-${targets.join('-')}-${atMs}`, type: 'kill', targets, restart, atMs, untilMs });

export const pause = (target: string, atMs: number, untilMs: number): PlannedFault => ({
  id: `pause-${atMs}`,
  type: 'pause',
  targets: [target],
  atMs,
  untilMs,
});

export const loss = (atMs: number, untilMs: number, probability = 0.5): PlannedFault => ({
  id: `loss-${atMs}`,
  type: 'loss',
  links: 'all',
  probability,
  atMs,
  untilMs,
});

export const partition = (
  side: readonly string[],
  rest: readonly string[],
  atMs: number,
  untilMs: number,
): PlannedFault => ({
  id: `partition-${atMs}`,
  type: 'partition',
  shape: 'chosen',
  cuts: [
    { from: side, to: rest },
    { from: rest, to: side },
  ],
  atMs,
  untilMs,
});
