/** Decides what the words in a step's targets stand for: members, regions, roles or the victims of earlier steps. */

import type { Selection, Selector, WaitStep } from '../../../domain/model/plans/steps.ts';
import type { NemesisContext } from '../../../nemesis/contract/nemesis.ts';
import { chooseVictims, describeTargets, expandRegions, type TargetSpec } from '../../../nemesis/targets.ts';
import { tcpFault } from '../../../nemesis/tcp-fault.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import { split } from '../../../util/rng.ts';
import type { RequestedInjection, RequestedSelection, RequestedTargets, RequestedWait } from './requested-steps.ts';

export interface KnownNames extends Pick<NemesisContext, 'members' | 'regions' | 'groups' | 'roles'> {
  readonly hasViews: boolean;
  /** Some protocol claims convergence, so that its members can be compared. */
  readonly converges: boolean;
  /** What earlier steps gave as `as`. */
  readonly labels: ReadonlySet<string>;
}

export function selectionOf(requested: RequestedSelection, known: KnownNames): Selection {
  if ('shape' in requested) return requested;
  const { members, peers, direction } = requested;
  return {
    members: selectorOf(members, known, 'one'),
    ...(peers && { peers: selectorOf(peers, known, 'one') }),
    ...(direction && { direction }),
  };
}

export function waitOf(requested: RequestedWait, known: KnownNames): Omit<WaitStep, 'step' | 'text'> {
  const { type, until, value, as, withinMs, onTimeout, of } = requested;
  if (until === 'detected' && !known.hasViews)
    throw new UserError(
      'these members have no membership views',
      'until: detected',
      'use sleep, or add the protocol swim',
    );
  if (until === 'converged' && !known.converges && onTimeout !== 'continue')
    throw new UserError(
      'these members claim no convergence, so there is nothing to compare',
      'until: converged',
      'use until: ready or sleep, or give the subject a claim of convergence',
    );
  if ((until === 'role' || until === 'new-role') && !known.roles.includes(value ?? '')) {
    const all = ['detected', 'ready', 'converged', ...known.roles.flatMap((role) => [role, `new ${role}`])];
    const hint = `write ${all.join(', ')} or { log: TEXT }${known.roles.length > 0 ? '' : '; these members have no roles'}`;
    throw unknownName('until has an unknown condition', `${until === 'role' ? '' : 'new '}${value}`, all, hint);
  }
  return { type, until, value, as, withinMs, onTimeout, of: of && selectorOf(of, known, 'all') };
}

/** Returns the faults of a flag that a step can aim. Skews ahead and behind would cancel out on the same victims. */
export const aimable = <Fault>({ fault, select }: RequestedInjection, planned: readonly Fault[]): readonly Fault[] =>
  select !== undefined && fault?.nemesis.family === 'clock' ? planned.slice(0, 1) : planned;

export function checkDirection({ fault, select }: RequestedInjection): void {
  if (fault?.nemesis.type !== tcpFault.type || select === undefined || 'shape' in select || !select.direction) return;
  const given = select.peers ? 'from and to' : select.direction === 'in' ? 'to' : 'from';
  const hint = select.peers ? 'write between: [A, B]' : `write at instead of ${given}`;
  throw new UserError('tcpFault breaks both directions of a connection', given, hint);
}

export function checkLabel(label: string, { members, roles, regions }: Omit<KnownNames, 'labels'>): void {
  if ([...members, ...roles, ...(regions?.values() ?? [])].includes(label))
    throw new UserError('as is the name of a member, a role or a region', label, 'choose another, such as victim');
}

/** `ofRole` is how many members a role without an amount stands for. */
function selectorOf({ targets, except }: RequestedTargets, known: KnownNames, ofRole: 'one' | 'all'): Selector {
  return { ...partOf(targets, known, ofRole), ...(except && { except: partOf(except, known, 'all') }) };
}

function partOf(requested: TargetSpec, known: KnownNames, ofRole: string, hasAmount = false): Selector {
  const { members, roles, labels } = known;
  const targets = expandRegions(requested, known);
  const amount = (howMany: string) => (howMany === 'all' ? {} : { howMany });
  if (targets.type === 'role')
    return {
      ...partOf({ type: 'names', names: [targets.role] }, known, targets.howMany, true),
      ...amount(targets.howMany),
    };
  if (targets.type !== 'names') {
    chooseVictims(targets, members, split('', 'fits'), 'the step');
    return amount(describeTargets(targets));
  }
  const names = targets.names.filter((name) => members.includes(name));
  const victimsOf = targets.names.filter((name) => labels.has(name));
  const other = targets.names.find((name) => !names.includes(name) && !labels.has(name));
  if (other === undefined) return { ...(names.length > 0 && { names }), ...(victimsOf.length > 0 && { victimsOf }) };
  if (roles.includes(other)) {
    // Unlike the holders of a role, the members of a group are known before the run.
    const group = ofRole === 'all' ? members.filter((name) => known.groups?.get(name) === other) : [];
    if (targets.names.length === 1) return group.length > 0 ? { names: group } : { role: other, ...amount(ofRole) };
    const hint = `name its member first, with a step { pick: ${other}, as: NAME }`;
    throw new UserError('a list of targets cannot have a role', describeTargets(targets), hint);
  }
  const isInList = targets.names.length > 1;
  const amounts = isInList || hasAmount ? [] : ['one', 'minority', 'majority', 'all'];
  const choices = [members[0], ...(isInList ? [] : roles), ...labels, ...amounts];
  const hint = `write ${choices.join(', ')}, or the name that an earlier step gives with as; members are ${members[0]} to ${members.at(-1)}`;
  throw unknownName('unknown target', other, [...roles, ...labels, ...members], hint);
}
