/** Seed handling and client operations, shared by all membership protocols. */
import type { Conditions, Context, Data, Exemption, RunEvidence, Setting } from '../protocol.ts';
import type { OperationEvent } from './steps.ts';

/**
 * The members considered up, as sorted `name/life`. `alive` includes self. Members that are dead or have left are
 * omitted.
 */
export type MembershipView = { readonly alive: readonly string[]; readonly suspect: readonly string[] };

/** The setting for how often seeds are retried. */
export const joinRetry: Setting<number> = {
  default: 1000,
  quick: 300,
  unit: 'ms',
  doc: 'Retry interval for seeds, until one has responded and for as long as any seed is unknown.',
  source: 'hearsay',
  min: 10,
  max: 600_000,
};

/** Returns the seeds that are in the roster, excluding self. */
export function knownSeeds(seeds: readonly string[], self: string, roster: Pick<ReadonlySet<string>, 'has'>): string[] {
  return seeds.filter((seed) => seed !== self && roster.has(seed));
}

interface SeedState {
  readonly self: string;
  readonly roster: Pick<ReadonlySet<string>, 'has'>;
  seeds: readonly string[];
}

export type SeedSource = Pick<Context<never>, 'lookUpSeeds'>;

const areEqual = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name, at) => name === b[at]);

/**
 * Looks up the seeds again, and returns whether they have changed. A failed or empty lookup keeps the previous ones.
 */
export function refreshSeeds(state: SeedState, ctx: SeedSource): boolean {
  const answer = ctx.lookUpSeeds?.() ?? 'failed';
  if (typeof answer === 'string' || areEqual(answer, state.seeds)) return false;
  const seeds = knownSeeds(answer, state.self, state.roster);
  if (seeds.length === 0 || areEqual(seeds, state.seeds)) return false;
  state.seeds = seeds;
  return true;
}

/**
 * Exempts a member without seeds that lost its state and was not found by the cluster, together with those that joined
 * it.
 */
export function seedlessExemptions({ seedless = [] }: Conditions, run: RunEvidence): Exemption[] {
  const wiped = run.processes().filter(({ member, life }) => life > 1 && seedless.includes(member));
  const groups = wiped.length === 0 ? [] : run.groups();
  if (groups.length < 2) return [];
  return wiped.map(({ member, fromMs }) => ({
    why: `${member} has no seeds, and did not find the cluster after it had lost its state`,
    members: groups.find((group) => group.includes(member)) ?? groups.slice(1).flat(),
    fromMs,
  }));
}

/** Replies to the `members` operation with `value()`, and fails any other operation. */
export function handleMembersOperation(
  protocol: string,
  { id, f }: OperationEvent,
  value: () => Data,
  ctx: Pick<Context<never>, 'reply'>,
): void {
  if (f === 'members') ctx.reply(id, { type: 'ok', value: value() });
  else ctx.reply(id, { type: 'fail', error: `${protocol} knows no operation ${f}` });
}
