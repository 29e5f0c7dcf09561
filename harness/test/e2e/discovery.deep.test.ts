/** Discovery faults in the simulator: who recovers, who stays alone, and what counts as an effect. */
import { describe, expect, it } from 'vitest';
import { guaranteed } from '../../../impl/primitives/common-claims.ts';
import type { AnyProtocol, Context } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { CLI_NEMESES } from '../../../nemesis/registry.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { type FaultFlags, failuresOf, propertyOf, requestOf, runOnSim, seedCount } from './scenario.testkit.ts';

function planWith(seed: string, flags: FaultFlags, options: Partial<PlanRequest>) {
  const faults = CLI_NEMESES.flatMap((nemesis) => {
    const text = flags[nemesis.type];
    return text === undefined ? [] : [{ nemesis, argument: nemesis.parse(text) }];
  });
  return makePlan(requestOf(seed, {}, { nodes: 5, timeMs: 20_000, faults, ...options }), PLAN_CATALOG);
}

const swim = protocols.get('swim') as AnyProtocol;

/** Returns SWIM with its lookups replaced. */
const swimWith = (lookUp: (ctx: Context<unknown>) => readonly string[] | 'failed'): AnyProtocol => ({
  ...swim,
  handle: (state, event, ctx) => swim.handle(state, event, { ...ctx, lookUpSeeds: () => lookUp(ctx) }),
});

const CASES: readonly FaultFlags[] = [
  { discovery: 'empty' },
  { discovery: 'late=2s' },
  { discovery: 'failing at n1,n4' },
  { discovery: 'founder', kill: 'n1' },
  { discovery: 'stale,restarts', scale: '-1,+2' },
];

describe('members that look up their seeds again', () => {
  const seeds = Array.from({ length: seedCount(1) }, (_, index) => `d${index}`);
  it.for(['swim', 'consul', 'cassandra', 'akka'])('%s recovers', (name) => {
    for (const flags of CASES) {
      for (const seed of seeds) {
        const { properties } = runOnSim(planWith(seed, flags, { protocols: [name] }));
        expect(failuresOf(properties), `${seed} ${JSON.stringify(flags)}`).toEqual([]);
      }
    }
  });

  it('the protocols that take their peers from membership keep their claims', () => {
    for (const seed of seeds)
      expect(failuresOf(runOnSim(planWith(seed, { discovery: 'empty' }, {})).properties)).toEqual([]);
  });
});

describe('a member that looks up its seeds only at its start', () => {
  const swap = { swim: swimWith(() => 'failed') };
  const convergenceUnder = (flags: FaultFlags) =>
    propertyOf(runOnSim(planWith('a', flags, { protocols: ['swim'] }), { swap }).properties, 'convergence').verdict;

  it.for([{ discovery: 'empty' }, { discovery: 'failing at n5' }, { discovery: 'stale,restarts', scale: '-1,+1' }])(
    'stays alone under %o',
    (flags) => expect(convergenceUnder(flags)).toBe('invalid'),
  );

  it('joins without the fault', () => expect(convergenceUnder({ scale: '-1,+1' })).toBe('valid'));
});

it('members that find each other without seeds make the run unknown', () => {
  const once = swimWith(({ roster }) => roster);
  const { properties } = runOnSim(planWith('a', { discovery: 'empty' }, { protocols: ['swim'] }), {
    swap: { swim: once },
  });
  expect(propertyOf(properties, 'fault-effect')).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringContaining('without any seeds'),
  });
});

describe('join-before-serving', () => {
  /** Checks a SWIM that reports that it serves as soon as `isServing` holds. */
  function verdictOf(flags: FaultFlags, isServing: (peers: number, upForMs: number) => boolean) {
    const serving: AnyProtocol = {
      ...swim,
      claims: [guaranteed('join-before-serving', { statement: 'It serves only after it has joined.', source: 'test' })],
      handle(state, event, ctx) {
        swim.handle(state, event, ctx);
        const peers = swim.view(state).alive.length - 1;
        ctx.emit({ kind: 'serves', serves: isServing(peers, ctx.monotonic()), answers: 1 });
      },
    };
    const plan = planWith('a', flags, { protocols: ['swim'], nodes: 3 });
    const { properties } = runOnSim(plan, { swap: { swim: serving }, useSwappedClaims: true });
    return propertyOf(properties, 'join-before-serving').verdict;
  }
  const givesUpJoining = (peers: number, upForMs: number): boolean => peers > 0 || upForMs > 2000;

  it('catches a member that gives up joining and serves alone, but only if its lookups fail', () => {
    expect(verdictOf({}, givesUpJoining)).toBe('valid');
    expect(verdictOf({ discovery: 'failing' }, givesUpJoining)).toBe('invalid');
  });

  it('holds for a member that waits, and is unknown for one that never serves', () => {
    expect(verdictOf({ discovery: 'failing', kill: 'n1' }, (peers) => peers > 0)).toBe('valid');
    expect(verdictOf({}, () => false)).toBe('unknown');
  });
});

describe('planning', () => {
  const discoveryIn = (flags: FaultFlags, options: Partial<PlanRequest> = {}) =>
    planWith('a', flags, { protocols: ['swim'], ...options }).faults.find(({ type }) => type === 'discovery');

  it('covers the restarts of other faults, and added members', () => {
    expect(discoveryIn({ discovery: 'empty,restarts', kill: 'n1' })).toMatchObject({ atMs: 4000, untilMs: 18_000 });
    expect(discoveryIn({ discovery: 'empty,for=7s', scale: '+1' })).toMatchObject({
      atMs: 0,
      untilMs: 7000,
      targets: expect.arrayContaining(['n6']),
    });
  });

  it('keeps the cold start when repeated runs shift their faults', () => {
    expect(discoveryIn({ discovery: 'empty' }, { stratum: { run: 2, runs: 3 } })?.atMs).toBe(0);
  });

  it.for<[string, Partial<PlanRequest>, string]>([
    ['emty', {}, 'unknown mode'],
    ['empty,often', {}, 'malformed'],
    ['founder at n2', {}, 'no options or targets'],
    ['empty,restarts', {}, 'no restarts to hit'],
    ['empty,for=1m', {}, 'outlast the load'],
    ['empty', { protocols: ['push'] }, 'join through seeds'],
    ['empty', { hasFormed: true }, 'no cold start'],
  ])('refuses %s with %o', ([discovery, options, message]) => {
    expect(() => discoveryIn({ discovery }, options)).toThrow(message);
  });
});
