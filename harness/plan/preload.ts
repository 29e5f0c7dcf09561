/** Plans and validates `--preload`. */

import { isSystem } from '../../domain/model/claims/declarations.ts';
import { firstFaultMs, type Plan } from '../../domain/model/plan.ts';
import { describePreload, maxPreloadKeys } from '../../domain/model/plans/preload.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import { UserError } from '../../util/errors.ts';

/** Fills every protocol that has shared state. Throws a UserError if none has, or if one cannot take that many keys. */
export function planPreload(
  keys: number | undefined,
  faults: Plan['faults'],
  protocols: readonly AnyDeclaration[],
): Pick<Plan, 'preload'> {
  if (keys === undefined) return {};
  const stateful = protocols.filter((protocol) => maxPreloadKeys(protocol) > 0);
  const preload = { keys, channels: (stateful.length > 0 ? stateful : protocols).map(({ name }) => name) };
  const problem = preloadProblem({ preload, faults }, new Map(protocols.map((one) => [one.name, one])));
  if (problem !== undefined) throw new UserError(`--preload ${problem.what}`, problem.given, problem.hint);
  return { preload };
}

/** `protocols` has the plan's protocols by channel. */
export function preloadProblem(
  plan: Pick<Plan, 'preload' | 'faults'>,
  protocols: ReadonlyMap<string, AnyDeclaration>,
): FaultProblem | undefined {
  const { keys = 0, channels = [] } = plan.preload ?? {};
  const at = 'preload';
  for (const channel of channels) {
    const protocol = protocols.get(channel);
    if (protocol === undefined)
      return { at, what: 'names a channel that is not planned', given: channel, hint: 'use a name from "channels"' };
    const max = maxPreloadKeys(protocol);
    if (max === 0)
      return { at, what: `has no effect: ${channel} has no shared keys`, given: undefined, hint: 'remove it' };
    if (keys > max)
      return {
        at,
        what: `is too large for ${channel}`,
        given: describePreload(keys),
        hint: `use at most ${describePreload(max)}`,
      };
    if (!isSystem(protocol) && firstFaultMs(plan) === 0)
      return {
        at,
        what: 'needs time before the first fault',
        given: 'a fault at 0 ms',
        hint: 'start the faults later',
      };
  }
  return undefined;
}
