/**
 * Chooses the behaviours of Byzantine members if the user names none: the strongest attacks under which the claims can
 * be checked.
 */

import {
  type ConfiguredProtocol,
  claimedProperties,
  defenceSettings,
  propertiesLost,
} from '../../domain/model/claims/tolerance.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';

export interface AttackTarget extends ConfiguredProtocol {
  readonly protocol: AnyDeclaration;
}

interface Attack {
  readonly target: AttackTarget;
  readonly behaviours: readonly string[];
}

/** Behaviours that only omit or repeat messages, as a faulty network can. */
const NETWORK_LIKE = ['withhold', 'select', 'flap', 'no-refute', 'replay'];

/** Forged content tests the most. A flood ranks last, because it mainly tests the host. */
function rankOf(behaviour: string): number {
  if (behaviour === 'flood') return 2;
  return NETWORK_LIKE.includes(behaviour) ? 1 : 0;
}

function withLowest<T>(items: readonly T[], score: (item: T) => number): T[] {
  const lowest = Math.min(...items.map(score));
  return items.filter((item) => score(item) === lowest);
}

/** Returns 0 if the protocol keeps all its claims under the attack, 1 if it keeps some, and 2 if none. */
function damageOf({ target, behaviours }: Attack, count: number): number {
  const lost = new Set(behaviours.flatMap((behaviour) => propertiesLost(target, behaviour, count)));
  return lost.size === claimedProperties(target).length ? 2 : Math.min(lost.size, 1);
}

function strongestAttacks(targets: readonly AttackTarget[], count: number): Attack[] {
  const attacks = targets.flatMap((target) => {
    const all = Object.keys(target.protocol.byzantineBehaviours ?? {});
    const tolerated = withLowest(all, (behaviour) => propertiesLost(target, behaviour, count).length);
    return all.length === 0 ? [] : [{ target, behaviours: withLowest(tolerated, rankOf) }];
  });
  return withLowest(attacks, (attack) => damageOf(attack, count));
}

/**
 * Returns the behaviours from which `count` members choose, by protocol. A protocol that would lose claims is left
 * alone if another can be attacked without that. Switching a defence off keeps the attacks, to show what it prevents,
 * unless no claim would be left.
 */
export function defaultAttacks(targets: readonly AttackTarget[], count: number): Map<string, readonly string[]> {
  const byProtocol = (attacks: readonly Attack[]) =>
    new Map(attacks.map(({ target, behaviours }) => [target.protocol.name, behaviours]));
  const defended = targets.map((target) => ({
    ...target,
    settings: { ...target.settings, ...defenceSettings(target) },
  }));
  const chosen = byProtocol(strongestAttacks(defended, count));
  const leavesClaim = targets.some(
    (target) => damageOf({ target, behaviours: chosen.get(target.protocol.name) ?? [] }, count) < 2,
  );
  return leavesClaim ? chosen : byProtocol(strongestAttacks(targets, count));
}
