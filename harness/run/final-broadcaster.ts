/**
 * Sends broadcasts after the final reads, because the faults of a plan may leave `coverage` too few to check. A short
 * first round ends the run if it is delivered. Otherwise a second round, which starts once the members have recovered
 * from the faults, is large enough to decide. The first round never ends with a violation, so the test keeps its
 * significance level.
 */

import type { CheckContext } from '../../domain/facts/checker.ts';
import { recoveredAt } from '../../domain/facts/final-broadcasts.ts';
import type { CheckedChannel } from '../../domain/model/claims/channel-claims.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { ObserveLine } from '../../domain/model/history.ts';
import { copiedMembers, withoutCopied } from '../../domain/model/plans/copied-members.ts';
import { servingMembers } from '../../domain/model/plans/groups.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

const FIRST_ROUND = { count: 50, maxNs: 3000 * NS_PER_MS };
/**
 * Enough to tell a residue of 10% from a claimed 1%. Against a claim that allows no miss, the size of the first round
 * will do.
 */
const SECOND_ROUND_COUNT = 250;
/**
 * A broadcast follows as soon as the previous one has reached everyone, and at the latest at the workload's default
 * rate.
 */
const [MIN_GAP_NS, MAX_GAP_NS] = [20 * NS_PER_MS, 200 * NS_PER_MS];
/** Consecutive broadcasts from one origin, which show a loss that depends on how many it has sent. */
const PER_ORIGIN = 5;

export interface BroadcasterPorts {
  readonly cluster: Cluster;
  readonly context: CheckContext;
  /** Invokes a broadcast, and returns its unique value. Undefined once the run is stopping. */
  send(member: string, channel: string, onRejected: () => void): string | undefined;
}

export class FinalBroadcaster {
  readonly #ports: BroadcasterPorts;
  readonly #channel: CheckedChannel;
  /** The members that have yet to deliver each incomplete broadcast, by its value. */
  readonly #missing = new Map<unknown, Set<string>>();
  #sent = 0;

  constructor(ports: BroadcasterPorts, channel: CheckedChannel) {
    this.#ports = ports;
    this.#channel = channel;
  }

  observe(line: ObserveLine): void {
    if (line.kind !== 'deliver' || line.channel !== this.#channel.name) return;
    const members = this.#missing.get(line.value);
    if (members?.delete(line.member) && members.size === 0) this.#missing.delete(line.value);
  }

  run(done: () => void): void {
    const { cluster, context } = this.#ports;
    const { claims, plan } = this.#channel;
    const claim = claims.find(({ property }) => property === 'coverage');
    const rate = claim?.strength === 'probable' ? (claim.rate?.(plan.settings, context.conditions) ?? 0) : 0;
    const isSuspect = (): boolean => {
      const expected = rate * this.#sent * (servingMembers(context.plan).length - 1);
      const missed = [...this.#missing.values()].reduce((sum, { size }) => sum + size, 0);
      // A single miss is no reason to go on if the claim allows for one in 1% of the runs.
      return missed > 2 * expected + (expected > 0.01 ? 1 : 0);
    };
    const confirm = (): void => {
      if (isSuspect()) this.#round(rate === 0 ? FIRST_ROUND.count : SECOND_ROUND_COUNT, Infinity, done);
      else done();
    };
    this.#round(FIRST_ROUND.count, cluster.now() + FIRST_ROUND.maxNs, () =>
      this.#wait(recoveredAt(context.timeline, this.#channel), () => !isSuspect(), confirm),
    );
  }

  /** Sends `count` broadcasts, but none after `endAt`, and waits until they are delivered or overdue. */
  #round(count: number, endAt: number, done: () => void): void {
    const { cluster, context, send } = this.#ports;
    const [members, { closing }] = [servingMembers(context.plan), context.plan];
    if (count === 0 || cluster.now() >= endAt) {
      const boundMs = (this.#channel.bounds.deliveryMs ?? closing.deadlineMs) + context.conditions.schedulingMs;
      this.#wait(cluster.now() + boundMs * NS_PER_MS, () => this.#missing.size === 0, done);
      return;
    }
    const names = withoutCopied(
      context.plan,
      members.map(({ name }) => name),
    );
    const origin = names[Math.floor(this.#sent++ / PER_ORIGIN) % names.length] ?? '';
    const value: string | undefined = send(origin, this.#channel.name, () => this.#missing.delete(value));
    if (value === undefined) return;
    this.#missing.set(value, new Set(names.filter((name) => name !== origin)));
    const next = (): void => this.#round(count - 1, endAt, done);
    this.#wait(cluster.now() + MAX_GAP_NS, () => !this.#missing.has(value), next);
  }

  #wait(until: number, isOver: () => boolean, then: () => void): void {
    const { cluster } = this.#ports;
    cluster.at(cluster.now() + MIN_GAP_NS, () => {
      if (isOver() || cluster.now() >= until) then();
      else this.#wait(until, isOver, then);
    });
  }
}

/** Returns the protocols that get final broadcasts. Coverage is checked only among correct members that are all up. */
export function finalBroadcastChannels(context: CheckContext, upCount: number): CheckedChannel[] {
  const { plan, conditions, channels } = context;
  const copied = copiedMembers(plan).size;
  // A protocol's Byzantine members remain so after the heal.
  if (!plan.closing.hasFinalBroadcasts || conditions.byzantine.length > copied) return [];
  if (upCount < plan.members.length - copied || servingMembers(plan).length < 2 || upCount < 2) return [];
  return channels.filter(
    ({ name, claims }) =>
      context.planned.get(name)?.has('broadcast') &&
      claims.some(({ property, strength }) => property === 'coverage' && strength !== 'none'),
  );
}
