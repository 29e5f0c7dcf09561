/** Histories of real systems that tests write by hand, checked with the adapter's own claims and bounds. */

import type { CheckContext, CreateChecker } from '../../../../domain/facts/checker.ts';
import { TestHistory } from '../../../../domain/facts/history.testkit.ts';
import { conditionsOf } from '../../../../domain/model/claims/conditions.ts';
import { uncheckedName } from '../../../../domain/model/properties/catalogue.ts';
import type { AnySystem } from '../../../../domain/model/system.ts';
import {
  type Data,
  type Exemption,
  type MemberStatus,
  type PlannedEffect,
  settingsOf,
} from '../../../../impl/protocol.ts';
import { targetsOf } from '../../../../nemesis/contract/fault.ts';
import { type PlannedFault, processEndOf } from '../../../../nemesis/registry.ts';
import { claimOf } from '../../../../workloads/checkers/common/claims.ts';

export const effect = (fields: Partial<PlannedEffect>): PlannedEffect => ({
  fault: 'f',
  atMs: 0,
  untilMs: 60_000,
  targets: [],
  ...fields,
});

const fault = (type: string, atMs: number, untilMs: number, fields: object) =>
  ({ id: `${type}-${atMs}`, type, atMs, untilMs, ...fields }) as PlannedFault;

export const kill = (targets: string, atMs: number, untilMs: number, restart = 'with-state') =>
  fault('kill', atMs, untilMs, { targets: targets.split(','), restart });
export const terminate = (targets: string, atMs: number, untilMs: number, graceMs = 30_000) =>
  fault('restart', atMs, untilMs, { targets: targets.split(','), restart: 'with-state', graceMs });
export const skew = (target: string, skewMs: number, atMs: number, untilMs: number) =>
  fault('clock-skew', atMs, untilMs, { targets: [target], skewMs });
export const loss = (probability: number) => fault('loss', 0, 60_000, { links: 'all', probability });
export function isolate(member: string, atMs: number, untilMs: number): PlannedFault {
  const others = ['n1', 'n2', 'n3'].filter((name) => name !== member);
  return fault('partition', atMs, untilMs, {
    shape: 'one',
    cuts: [
      { from: [member], to: others },
      { from: others, to: [member] },
    ],
  });
}

interface RunOptions {
  readonly n?: number;
  readonly set?: object;
  /** The text of a configuration file. */
  readonly config?: string;
}

/** Longer than any bound. */
const QUIESCENCE_MS = 3_000_000;

/** The faults occur as planned. Tests add what members report and what clients do, in any order. */
export class ScriptedRun extends TestHistory {
  readonly #endMs: number;
  readonly #system: AnySystem;
  readonly #config: readonly string[] | undefined;

  constructor(system: AnySystem, faults: readonly PlannedFault[], { n = 3, set, config }: RunOptions = {}) {
    const taken = config === undefined ? undefined : system.readConfig?.(config);
    const settings = { ...settingsOf<object>(system.settings, 'quick'), ...taken?.settings, ...set };
    const { name, role, claims } = system;
    const members = Array.from({ length: n }, (_, index) => `n${index + 1}`);
    super({ members, faults, channels: [{ name, role, claims, settings, converges: true, isSystem: true }] });
    this.#system = system;
    this.#config = taken?.lines;
    for (const planned of faults) {
      const { id, type, atMs, untilMs } = planned;
      this.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
      const end = processEndOf(planned);
      if (end === undefined) continue;
      for (const target of targetsOf(planned)) {
        if (end.graceMs !== undefined) this.member(target, atMs, 'leave');
        this.member(target, atMs + 10, end.graceMs === undefined ? 'crash' : 'stop');
        if (end.back !== 'never') this.up(target, untilMs, end.back === 'with-state' ? 1 : 2, 2);
      }
    }
    const healMs = Math.max(0, ...faults.map(({ untilMs }) => untilMs));
    this.#endMs = healMs + QUIESCENCE_MS;
    this.phase(healMs, 'heal')
      .phase(this.#endMs - 200, 'final')
      .end(this.#endMs);
    for (const member of members) this.member(member, this.#endMs - 50, 'stop');
  }

  marks(observers: string, subjects: string, status: MemberStatus, atMs: number): this {
    for (const observer of observers.split(','))
      for (const subject of subjects.split(','))
        this.observe(atMs, observer, this.#system.name, {
          kind: 'status',
          subject,
          subjectLife: 0,
          status,
          incarnation: 0,
        });
    return this;
  }

  reportsOwner(observers: string, owner: string, atMs: number): this {
    for (const observer of observers.split(','))
      this.observe(atMs, observer, this.#system.name, { kind: 'owner', part: 'slots 0-5460', owner });
    return this;
  }

  /** Adds a write of the key k, or with null its deletion. It is acknowledged unless it has an error. */
  writes(member: string, value: string | null, atMs: number, error?: string): this {
    const f = value === null ? 'delete' : 'write';
    const op = this.invoke(atMs, member, 'register', this.#system.name, f, {
      key: this.#system.hasKeyPerMember ? member : 'k',
      value,
    });
    return this.add({
      type: error === undefined ? 'ok' : 'fail',
      time: (atMs + 5) * 1e6,
      process: op,
      op,
      member,
      f,
      error,
    });
  }

  reads(value: string | null, atMs: number): this {
    return this.complete(atMs + 5, this.invoke(atMs, 'n2', 'register', this.#system.name, 'read', { key: 'k' }), 'ok', {
      value,
    });
  }

  /** Adds the final views of members that list only each other, and store `value` under k. */
  endsWith(side: string, value: Data = null, key = 'k'): this {
    const view = { alive: side.split(','), suspect: [], values: { [key]: value } };
    for (const member of view.alive) this.view(this.#endMs - 100, member, 1, this.#system.name, side, view);
    return this;
  }

  override context(): CheckContext {
    this.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0));
    const context = super.context();
    const conditions = { ...conditionsOf(this.plan, 'netns'), config: this.#config };
    const channels = context.channels.map((one) => ({
      ...one,
      bounds: this.#system.bounds(one.plan.settings, conditions),
    }));
    return { ...context, conditions, channels };
  }

  /** Returns `excused` if the property has violations and all are exempt, and otherwise its verdict. */
  outcome(create: CreateChecker, property: string): string | undefined {
    const results = this.check(create).filter(({ name }) => name === property);
    return results.some(({ beyondClaims, violations }) => beyondClaims && violations > 0)
      ? 'excused'
      : results[0]?.verdict;
  }

  exemptions(property: string): readonly Exemption[] {
    const context = this.context();
    for (const line of this.lines) context.facts.line(line);
    const claimed = context.channels[0] && claimOf(context, context.channels[0], uncheckedName(property));
    if (claimed === undefined) throw new Error(`${this.#system.name} does not claim ${property}`);
    return claimed.exemptions.list;
  }
}
