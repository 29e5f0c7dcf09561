/** Joins two sides into one subject, whose members start as the old side and can restart as the new one. */

import { UserError } from '../../model/errors.ts';
import { SYSTEMS } from '../extension-points.ts';
import { ownSettingsOf } from '../options/own-settings.ts';
import { pairProtocols } from './pair-protocols.ts';
import type { Baseline } from './side.ts';
import type { Subject, SystemSubject } from './subject.ts';

/** The sides may be the same. Rejects with a UserError if they cannot run in one cluster. */
export async function pairSides(old: Baseline, next: Baseline): Promise<Baseline> {
  for (const side of [old, next]) checkPairable(side);
  const subject = pairSubjects(old.subject, next.subject);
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

function checkPairable({ subject, request }: Baseline): void {
  const { attach, program, cluster, upgradeTo } = request.subject;
  const refuse = (what: string, given: string | undefined, hint: string): never => {
    throw new UserError(`an upgrade between two builds cannot be combined with ${what}`, given, hint);
  };
  if (attach !== undefined) refuse('--attach', attach, 'let hearsay start the members');
  if (program !== undefined) refuse('--program', program, 'run it through an adapter, with --system');
  if (cluster === 'kubernetes') refuse('--cluster kubernetes', undefined, 'use --cluster docker');
  if (subject.upgrade !== undefined) refuse('--upgrade-to', upgradeTo?.join(','), 'leave it out');
  if (subject.repeat !== undefined) refuse('an adapter given as an object', undefined, "pass the adapter's file");
}

function kindOf({ kind, simulation }: Subject): string {
  if (kind === 'protocols') return 'protocols';
  if (simulation.isSimulated) return 'a simulated system';
  return kind === 'image' ? 'an image' : 'a local program';
}

function pairSubjects(old: Subject, next: Subject): Subject {
  if (kindOf(old) !== kindOf(next))
    throw new UserError(`cannot upgrade from ${kindOf(old)} to ${kindOf(next)}`, undefined, 'run both in the same way');
  return old.protocols !== undefined && next.protocols !== undefined
    ? pairProtocols(old.protocols, next.protocols)
    : SYSTEMS.one.pair(old as SystemSubject, next as SystemSubject);
}
