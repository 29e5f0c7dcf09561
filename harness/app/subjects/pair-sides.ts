/** Joins two sides into one subject, whose members start as the old side and can restart as the new one. */

import { UserError } from '../../../util/errors.ts';
import { ownSettingsOf } from '../options/own-settings.ts';
import type { RunRequest } from '../options/run-request.ts';
import type { ProtocolSet } from '../protocol-registry.ts';
import { type PairOptions, pairSystems } from '../systems/pair-systems.ts';
import { chooseSubject } from './choose-subject.ts';
import { explainRevision } from './new-build.ts';
import { type CurrentSide, currentSide, otherSide } from './other-side.ts';
import { pairProtocols } from './pair-protocols.ts';
import type { Baseline } from './side.ts';
import type { Subject, SystemSubject } from './subject.ts';
import type { SubjectFlags } from './subject-flags.ts';

/** The sides may be the same. Rejects with a UserError if they cannot run in one cluster. */
export async function pairSides(old: Baseline, next: Baseline, options: PairOptions = {}): Promise<Baseline> {
  for (const side of [old, next]) checkPairableFlags(side.request.subject);
  const subject = pairSubjects(old.subject, next.subject, options);
  const upgrade = { settings: [], own: await ownSettingsOf(old, next), isOptional: true };
  const { set, config, profile } = old.request.planning;
  return {
    subject: { ...subject, upgrade },
    request: {
      ...next.request,
      subject: old.request.subject,
      planning: { ...next.request.planning, set, config, profile },
    },
  };
}

/** Resolves the side that members start with, and the one that `upgradeTo` names. Rejects with a UserError. */
export async function sidesOfUpgrade(
  request: RunRequest,
  protocols: ProtocolSet,
): Promise<[old: Baseline, next: Baseline]> {
  const { upgradeTo = [], ...flags } = request.subject;
  checkPairableFlags(flags);
  const plain = { ...request, subject: flags };
  const current = await currentSideOfUpgrade(request, protocols);
  // A stored plan may be all that names the system.
  const subject = await chooseSubject({ ...flags, system: current.request.subject.system }, protocols);
  const next = await otherSide(upgradeTo, current, (other, loaded) => chooseSubject(other.subject, loaded)).catch(
    (error) => explainRevision(error, upgradeTo),
  );
  const planning = { ...next.request.planning, plan: request.planning.plan };
  return [
    { subject, request: plain },
    { ...next, request: { ...next.request, planning } },
  ];
}

/** Both versions run one plan, so its path is left out of those that another checkout replaces. */
export async function currentSideOfUpgrade(request: RunRequest, protocols: ProtocolSet): Promise<CurrentSide> {
  const side = await currentSide(request, protocols, '--upgrade-to');
  const { subject, planning } = side.request;
  const protocol = subject.protocol ?? side.plan?.channels.map((channel) => channel.protocol);
  const flags = { ...subject, protocol, upgradeTo: undefined, plan: undefined };
  return { ...side, request: { ...request, subject: flags, planning: { ...planning, plan: undefined } } };
}

function refuse(what: string, given: string | undefined, hint: string): never {
  throw new UserError(`an upgrade between two builds cannot be combined with ${what}`, given, hint);
}

function checkPairableFlags({ attach, program, cluster, upgradeTo }: SubjectFlags): void {
  if (attach !== undefined) refuse('--attach', attach, 'let hearsay start the members');
  if (program !== undefined) refuse('--program', program, 'run it through an adapter, with --system');
  if (cluster === 'kubernetes') refuse('--cluster kubernetes', undefined, 'use --cluster docker');
  if (upgradeTo !== undefined) refuse('--upgrade-to', upgradeTo.join(','), 'leave it out');
}

function kindOf({ kind, simulation }: Subject): string {
  if (kind === 'protocols') return 'protocols';
  if (simulation.isSimulated) return 'a simulated system';
  return kind === 'image' ? 'an image' : 'a local program';
}

function pairSubjects(old: Subject, next: Subject, options: PairOptions): Subject {
  if (old.repeat ?? next.repeat) refuse('an adapter given as an object', undefined, "pass the adapter's file");
  if (kindOf(old) !== kindOf(next))
    throw new UserError(`cannot upgrade from ${kindOf(old)} to ${kindOf(next)}`, undefined, 'run both in the same way');
  return old.protocols !== undefined && next.protocols !== undefined
    ? pairProtocols(old.protocols, next.protocols)
    : pairSystems(old as SystemSubject, next as SystemSubject, options);
}
