/**
 * A merge with a foreign member is always a violation, so a search starts one only if the subject is protected from it.
 */

import { isSystem } from '../../../domain/model/claims/declarations.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import { type AnyDeclaration, type Conditions, settingsOf } from '../../../impl/protocol.ts';

/** Isolation depends on settings, and not on faults or load. */
const CONDITIONS: Conditions = {
  n: 2,
  byzantine: [],
  behaviours: new Map(),
  livesLost: [],
  effects: [],
  kinds: [],
  timerDrift: 0,
  wallErrorMs: 0,
  linkLatencyMs: 0,
  schedulingMs: 0,
  nameBytes: 2,
  load: new Map(),
};

/**
 * Returns the settings that keep other clusters out, such as a label. Empty if it needs none, and undefined if nothing
 * does.
 */
export function isolationOf(subject: AnyDeclaration): SettingOverride[] | undefined {
  const claim = subject.claims.find(({ property }) => property === 'cluster-isolation');
  // hearsay itself drops other clusters' messages to a protocol, but not to a system or a library.
  if (claim === undefined) return isSystem(subject) || 'inRun' in subject ? undefined : [];
  const settings = settingsOf<Record<string, unknown>>(subject.settings, 'quick');
  const isolates = (change: object): boolean => claim.beyond?.({ ...settings, ...change }, CONDITIONS) === undefined;
  if (isolates({})) return [];
  const key = Object.keys(settings).find((name) => settings[name] === false && isolates({ [name]: true }));
  return key === undefined ? undefined : [{ protocol: subject.name, key, text: 'true' }];
}

/** Returns the `given` settings, and those that protect the subjects. A given value wins. */
export function withIsolation(
  subjects: readonly AnyDeclaration[],
  given: readonly SettingOverride[],
): SettingOverride[] {
  const isGiven = ({ protocol, key }: SettingOverride): boolean =>
    given.some((other) => other.protocol === protocol && other.key === key);
  return [...given, ...subjects.flatMap((subject) => isolationOf(subject) ?? []).filter((one) => !isGiven(one))];
}
