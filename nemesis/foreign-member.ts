/**
 * A member of a second cluster gets the address that a member gave up, as when a pod's IP goes to a pod of another
 * StatefulSet. It is planned as a `replace` or `remove` with the field `foreignMember`.
 */
import { UserError } from '../util/errors.ts';
import { perWindow } from './arguments.ts';
import type { RequestedNemesis } from './contract/nemesis.ts';
import { type ReplaceFault, replace } from './replace.ts';
import { DEFAULT_GRACE_MS } from './restart.ts';
import type { RemoveFault } from './scale.ts';
import { parseTargets, resolveTargets, type TargetSpec } from './targets.ts';

export interface ForeignMemberArgument {
  readonly targets: TargetSpec;
  /** The members do not return. */
  readonly isRemoved: boolean;
}

const FLAG = '--foreign-member';

export const foreignMember: RequestedNemesis<ReplaceFault | RemoveFault, ForeignMemberArgument> = {
  type: 'foreign-member',
  summary: 'another cluster reuses an address (default: one)',
  flag: `${FLAG} [targets]`,
  doc:
    'replaces members as --replace does, and starts a member of a second cluster at each old address, with the same ' +
    'settings and no seeds. The clusters must not merge. Targets as for --kill (default: one). With ",remove", and in ' +
    'protocols that address members by name, the members do not return',
  family: 'process',
  needs: ['foreign-member', 'reused-address'],
  defaultWindow: [0.2, 0.3],
  heal: 'replaced members start at new addresses; the foreign members keep running',
  hasOwnTargets: true,
  parse(text) {
    const parts = text === true ? [] : text.split(',').map((part) => part.trim());
    const rest = parts.filter((part) => part !== 'remove');
    const targets = rest.length === 0 ? ({ type: 'one' } as const) : parseTargets(rest.join(), FLAG);
    return { targets, isRemoved: rest.length < parts.length };
  },
  modifiers: () => ['--grace', '--restart-without-state'],
  plan({ targets, isRemoved }, context) {
    // No protocol contacts a member that has left, so by default these have no time to leave.
    const { haveAddresses, graceMs = haveAddresses === true ? DEFAULT_GRACE_MS : 0, windows, members } = context;
    const chosen = () => ({ ...resolveTargets(targets, context, FLAG), foreignMember: true as const });
    if (haveAddresses === true && !isRemoved)
      return replace.plan({ type: 'all' }, context).map((fault) => ({ ...fault, ...chosen() }));
    if (windows.length > 1) {
      throw new UserError(`${FLAG} cannot remove members repeatedly`, '--fault-every', 'leave it out');
    }
    const faults = perWindow(context, () => ({ type: 'remove' as const, ...chosen(), graceMs }));
    if (faults.every((fault) => fault.role !== undefined || fault.targets.length < members.length)) return faults;
    throw new UserError(`${FLAG} would remove every member`, undefined, `target at most ${members.length - 1}`);
  },
};
