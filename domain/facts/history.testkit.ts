/** Test support for checkers: builds small histories by hand, and feeds them to a checker as a run would. */

import { faultFreeConditions } from '../../impl/protocol.testkit.ts';
import type { Bounds, Claim, Conditions, Data, Observation, Tolerance, Words } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import { plannedKinds } from '../model/claims/conditions.ts';
import type { HistoryLine } from '../model/history.ts';
import type { Plan, PlannedOperation } from '../model/plan.ts';
import { uncheckedName } from '../model/properties/catalogue.ts';
import type { PropertyResult } from '../model/verdict.ts';
import { type CheckContext, type CreateChecker, lineKindOf } from './checker.ts';
import { Facts } from './facts.ts';

const MS = 1e6;

export interface TestChannel {
  readonly name: string;
  readonly role: string;
  readonly converges?: boolean;
  readonly claims?: readonly Claim<unknown>[];
  readonly bounds?: Bounds;
  readonly settings?: { readonly [name: string]: Data };
  /**
   * By default all claims tolerate any number of Byzantine members, so tests can check that their lines are ignored.
   */
  readonly tolerates?: readonly Tolerance<unknown>[];
  readonly words?: Words;
  readonly isSystem?: boolean;
  readonly hasAdapter?: boolean;
  readonly hasKeyPerMember?: true | undefined;
  readonly dependencies?: readonly string[];
  readonly hasAdapterDeliveries?: boolean;
  readonly retentionMs?: CheckedChannel['retentionMs'];
}

function toleratingAll(claims: readonly Claim<unknown>[]): readonly Tolerance<unknown>[] {
  const properties = claims.map(({ property }) => property);
  return [{ behaviours: 'all', byzantineMembers: (_, n) => n - 1, properties, statement: 'tolerates all' }];
}

export interface TestOptions {
  /** The members that the plan heals. Defaults to all. */
  readonly core?: readonly string[];
  readonly members?: readonly string[];
  /** Replaces the plan's members and groups. */
  readonly grouped?: Pick<Plan, 'members' | 'groups'>;
  readonly channels: readonly TestChannel[];
  readonly faults?: readonly PlannedFault[];
  readonly probes?: Plan['probes'];
  readonly idle?: Plan['idle'];
  readonly variant?: Plan['variant'];
  readonly deadlineMs?: number;
  readonly conditions?: Partial<Conditions>;
}

export const MEMBERS = ['n1', 'n2', 'n3'] as const;

/**
 * Builds a history line by line. Times are in ms. All members are up in life 1 from time 0, and the heal is at 10,000
 * ms unless a test sets another time.
 */
export class TestHistory {
  readonly lines: HistoryLine[] = [];
  readonly operations: PlannedOperation[] = [];
  readonly options: TestOptions;
  readonly #lives = new Map<string, number>();
  #op = 0;

  constructor(options: TestOptions) {
    this.options = options;
    for (const member of this.members) this.up(member, 0);
  }

  get members(): readonly string[] {
    return this.options.members ?? MEMBERS;
  }

  up(member: string, atMs: number, life = 1, boot = 1): this {
    this.#lives.set(member, life);
    return this.add({ type: 'member', time: atMs * MS, member, life, event: 'up', boot });
  }

  /** Adds the launch of each member's first process, as in the run of a system behind an adapter. */
  launched(): this {
    const start = { type: 'process', time: 0, life: 1, event: 'start' } as const;
    this.lines.unshift(...this.members.map((member) => ({ ...start, member })));
    return this;
  }

  member(
    member: string,
    atMs: number,
    event: 'crash' | 'stop' | 'pause' | 'resume' | 'leave',
    life = this.#life(member),
  ): this {
    return this.add({ type: 'member', time: atMs * MS, member, life, event });
  }

  #life(member: string): number {
    return this.#lives.get(member) ?? 1;
  }

  /** Invokes an operation and returns its id. */
  invoke(atMs: number, member: string, workload: string, channel: string, f: string, value: Data): number {
    const op = this.#op++;
    this.operations.push({ id: op, atMs, member, workload, channel, f, value });
    const time = atMs * MS;
    this.add({ type: 'invoke', time, process: op, op, member, workload, channel, f, value, planned: time });
    return op;
  }

  /** Adds an operation to the plan but not to the history. */
  planned(atMs: number, member: string, workload: string, channel: string, f: string, value: Data): this {
    this.operations.push({ id: this.#op++, atMs, member, workload, channel, f, value });
    return this;
  }

  complete(atMs: number, op: number, type: 'ok' | 'fail' | 'info', value?: Data): this {
    const { member, f } = this.operations[op] as PlannedOperation;
    const error = type === 'ok' ? undefined : type === 'info' ? 'timeout' : 'refused';
    return this.add({ type, time: atMs * MS, process: op, op, member, f, value, error });
  }

  observe(atMs: number, member: string, channel: string, observation: Observation, life = this.#life(member)): this {
    return this.add({ type: 'observe', time: atMs * MS, member, life, channel, ...observation });
  }

  fault(atMs: number, fault: string, kind: string, event: 'start' | 'end'): this {
    return this.add({ type: 'fault', time: atMs * MS, fault, kind, event });
  }

  phase(atMs: number, phase: 'load' | 'heal' | 'final'): this {
    return this.add({ type: 'phase', time: atMs * MS, phase });
  }

  view(atMs: number, member: string, round: number, channel: string, digest: string, view?: Data): this {
    const life = this.#life(member);
    return this.add({ type: 'view', time: atMs * MS, member, life, round, channel, digest, view });
  }

  end(atMs: number, outcome: 'completed' | 'interrupted' = 'completed'): this {
    return this.add({ type: 'end', time: atMs * MS, outcome });
  }

  add(line: HistoryLine): this {
    this.lines.push(line);
    return this;
  }

  get plan(): Plan {
    return {
      ...(this.options.probes && { probes: this.options.probes }),
      ...(this.options.idle && { idle: this.options.idle }),
      ...(this.options.variant && { variant: this.options.variant }),
      format: 'hearsay-plan',
      version: 1,
      seed: 'test',
      members: this.members.map((name) => ({ name, startAtMs: 0 })),
      ...this.options.grouped,
      channels: this.options.channels.map(({ name, settings = {} }) => ({ name, protocol: name, settings })),
      workloads: [],
      operations: this.operations,
      faults: this.options.faults ?? [],
      operationTimeoutMs: 1000,
      closing: {
        ...(this.options.core && { core: this.options.core }),
        healAtMs: 10_000,
        pollEveryMs: 100,
        deadlineMs: this.options.deadlineMs ?? 5000,
      },
      network: { latencyMs: 1, jitterMs: 0 },
    };
  }

  context(): CheckContext {
    const plan = this.plan;
    const channels = this.options.channels.map(
      (channel): CheckedChannel => ({
        name: channel.name,
        plan: { name: channel.name, protocol: channel.name, settings: channel.settings ?? {} },
        role: channel.role,
        converges: channel.converges ?? false,
        claims: channel.claims ?? [],
        bounds: channel.bounds ?? {},
        tolerates: channel.tolerates ?? toleratingAll(channel.claims ?? []),
        words: channel.words,
        isSystem: channel.isSystem,
        hasAdapter: channel.hasAdapter,
        hasKeyPerMember: channel.hasKeyPerMember,
        dependencies: channel.dependencies,
        hasAdapterDeliveries: channel.hasAdapterDeliveries,
        retentionMs: channel.retentionMs,
      }),
    );
    const conditions = faultFreeConditions(this.members.length, this.options.conditions);
    const facts = new Facts({ plan, channels, conditions });
    const planned = plannedKinds(plan.operations);
    return { plan, planned, cluster: 'sim', channels, conditions, facts, timeline: facts.timeline };
  }

  /**
   * Runs a checker over the history. Each line is added to the facts first, then passed on if the checker requests its
   * kind.
   */
  check(create: CreateChecker): readonly PropertyResult[] {
    const context = this.context();
    const checker = create(context);
    const lineKinds = new Set<string>(checker.lineKinds ?? []);
    for (const line of this.lines) {
      context.facts.line(line);
      if (lineKinds.has(lineKindOf(line))) checker.line?.(line);
    }
    return checker.end();
  }

  /** Runs a checker and returns its only property with that name. */
  property(create: CreateChecker, name: string): PropertyResult {
    const found = this.check(create).filter((property) => property.name === name);
    const first = found[0];
    if (first === undefined || found.length > 1) throw new Error(`${found.length} properties named ${name}`);
    return first;
  }
}

/** Creates a claim that always applies or, with `beyond`, never does. */
export function claim(name: string, extra: Partial<Claim<unknown>> = {}): Claim<unknown> {
  const property = uncheckedName(name);
  return { property, strength: 'guaranteed', statement: 'for the test', source: 'own', ...extra };
}
