/**
 * Naive SWIM, with known flaws for the checkers to find. Selectable like any protocol, but not for real use.
 *
 * - Updates at a known incarnation are ignored. `suspect` and `dead` carry the subject's current incarnation, so they
 *   never propagate, and every member must detect each crash by itself.
 * - Suspects and dead members are never pinged again, so the sides of a healed partition stay apart.
 * - An ack marks a suspect alive without a new incarnation, so other members do not learn of it.
 * - Probe targets are picked at random, so the time until a member is first probed is unbounded.
 */
import { ALIVE } from '../primitives/membership-order.ts';
import { INCARNATION, LIFE } from '../primitives/update-fields.ts';
import { swimBounds } from '../swim/bounds.ts';
import { swimClaims } from '../swim/claims.ts';
import { claimsLike } from './claims-like.ts';
import { createNaiveSwim } from './naive-swim.ts';
import { settings, toRealSettings } from './swim-settings.ts';

export const textbookSwim = createNaiveSwim({
  name: 'textbook/swim',
  summary: 'naive SWIM: equal incarnations are ignored, dead members are forgotten, targets are random',
  source: 'hearsay: the naive form of SWIM',
  settings,
  claims: claimsLike(swimClaims, toRealSettings),
  bounds: (naive, conditions) => swimBounds(toRealSettings(naive), conditions),
  suspicionMs: (naive) => naive.suspectTimeoutMs,
  rules: {
    shouldProbe: (status) => status === ALIVE,
    overrides: ([, life, incarnation], stored) =>
      life > stored[LIFE] || (life === stored[LIFE] && incarnation > stored[INCARNATION]),
    ackClearsSuspicion: true,
    raisesIncarnationOn: (status) => status !== ALIVE,
    reportsRoundTrips: false,
  },
});
