/**
 * Built-in protocols with a bug that leaves their views correct: only the traffic, or the test's own evidence, shows
 * it.
 */
import { expect } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { antiEntropy } from '../../../impl/anti-entropy/anti-entropy.ts';
import { PRELOAD } from '../../../impl/primitives/preload.ts';
import type { AnyProtocol, Data } from '../../../impl/protocol.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { pingNow } from '../../../impl/swim/probing.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { withLoadedBaseline } from '../../plan/idle-check.ts';
import { planOf, propertyOf, runOnSim } from '../e2e/scenario.testkit.ts';
import type { SeededBug } from './seeded-bug.testkit.ts';

/** Returns a bug's `run`. With the flaw, the result of `property` must match `expected`. */
function swapping(flawed: AnyProtocol, plan: () => Plan, property: string, expected: object): SeededBug['run'] {
  return (isFlawed) => {
    const { properties } = runOnSim(plan(), { swap: isFlawed ? { [flawed.name]: flawed } : {} });
    if (isFlawed) expect(propertyOf(properties, property)).toMatchObject(expected);
    return properties;
  };
}

const RETRY_MS = 200;

const retryingSwim: AnyProtocol = {
  ...swim,
  handle(state, event, ctx) {
    // SWIM's own timers are objects.
    if (event.type === 'timer' && typeof event.timer === 'string') {
      pingNow(state, event.timer, ctx);
      ctx.setTimer(RETRY_MS, event.timer);
      return;
    }
    const emit: typeof ctx.emit = (line) => {
      if (line.kind === 'status' && line.status === 'suspect') ctx.setTimer(RETRY_MS / 4, line.subject);
      ctx.emit(line);
    };
    swim.handle(state, event, { ...ctx, emit });
  },
};

function idlePlan(): Plan {
  const plannedFaults = [
    { id: 'loss', type: 'loss', probability: 1, links: 'all', atMs: 5000, untilMs: 9000 },
  ] as const;
  return withLoadedBaseline(planOf('idle', {}, { protocols: ['swim'], nodes: 4, timeMs: 20_000, plannedFaults }), [
    swim,
  ]);
}

const silentRumor: AnyProtocol = {
  ...rumor,
  handle(state, event, ctx) {
    rumor.handle(state, event, { ...ctx, send: ctx.monotonic() < 3000 ? ctx.send : () => undefined });
  },
};

function lateLossPlan(): Plan {
  const plannedFaults = [
    { id: 'loss', type: 'loss', probability: 0.1, links: 'all', atMs: 5000, untilMs: 9000 },
  ] as const;
  return planOf('late loss', {}, { protocols: ['rumor'], nodes: 4, timeMs: 10_000, plannedFaults });
}

/** n3 does not store the preloaded keys, and reports `reply`, if any, as their number. */
function preloadBug(flaw: string, reply: Data | undefined, reason: string): SeededBug {
  const flawed: AnyProtocol = {
    ...antiEntropy,
    handle(state, event, ctx) {
      if (event.type !== 'operation' || event.f !== PRELOAD || ctx.self !== 'n3') antiEntropy.handle(state, event, ctx);
      else if (reply !== undefined) ctx.reply(event.id, { type: 'ok', value: reply });
    },
  };
  const options = { protocols: ['anti-entropy'], nodes: 4, timeMs: 8000, withoutState: true, preloadKeys: 100 };
  const plan = () => planOf('preload', { kill: 'n2' }, options);
  return { flaw, violates: ['preload'], verdict: 'unknown', run: swapping(flawed, plan, 'preload', { reason }) };
}

export const BUGS: readonly SeededBug[] = [
  {
    flaw: 'a swim that pings a former suspect forever',
    violates: ['return-to-idle'],
    run: swapping(retryingSwim, idlePlan, 'return-to-idle', { forms: [{ form: 'traffic' }] }),
  },
  {
    flaw: 'members that stop gossiping before the packet loss begins',
    violates: ['fault-effect'],
    verdict: 'unknown',
    run: swapping(silentRumor, lateLossPlan, 'fault-effect', { details: { effects: [{ fault: 'loss', hit: 0 }] } }),
  },
  preloadBug(
    'a member that stores too few keys',
    99,
    'anti-entropy stored 99 of 100 keys (50 kB): n3 reported too few',
  ),
  preloadBug('a member that does not reply', undefined, 'anti-entropy never reported that it was filled'),
];
