/** Matches the findings of a run or search against known failures. */

import type { Plan } from '../../../domain/model/plan.ts';
import { startsForeignMember } from '../../../domain/model/plans/foreign-members.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { formatCommand } from '../../../harness/app/execution/artifacts.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isFounding } from '../../../nemesis/discovery.ts';
import { isCrash, type PlannedFault, processEndOf } from '../../../nemesis/registry.ts';
import { type KnownFailure, knownFailureNames, readKnownFailure } from './known-failures.ts';

interface Violation {
  readonly property: PropertyName;
  readonly plan: Plan;
}

export async function knownFailuresOf(system: string): Promise<readonly KnownFailure[]> {
  const all = await Promise.all(knownFailureNames().map(readKnownFailure));
  return all.filter(({ plan }) => plan.channels.some(({ protocol }) => protocol === system));
}

/**
 * Returns a known failure with the same triggers, preferably of the same property. The property may differ: a missed
 * failover can first show as failed writes. A single trigger can violate many properties, so then it must match. This
 * is only a heuristic.
 */
export function similarKnownFailure(finding: Violation, known: readonly KnownFailure[]): KnownFailure | undefined {
  const triggers = triggersOf(finding.plan);
  const changes = restartChangesOf(finding.plan);
  // Prefer the same extent: skewing all clocks is a different failure from skewing one.
  const extent = faultExtentOf(finding.plan);
  const candidates = known
    .filter(({ plan }) => triggersOf(plan).join() === triggers.join())
    .filter(({ plan }) => restartChangesOf(plan).every((change) => changes.includes(change)))
    .filter((failure) => requiredFeaturesOf(failure).every((name) => settingsOf(finding.plan)[name] === true))
    .sort((a, b) => Number(faultExtentOf(b.plan) === extent) - Number(faultExtentOf(a.plan) === extent));
  const sameProperty = candidates.find(({ property }) => property === finding.property);
  return sameProperty ?? (triggers.length > 1 ? candidates[0] : undefined);
}

/** Returns lines with the similar known failure, its workaround and its command, or none if there is no match. */
export function similarFailureLines(finding: Violation, known: readonly KnownFailure[]): string[] {
  const failure = similarKnownFailure(finding, known);
  if (failure === undefined) return [];
  return [
    `Resembles a known failure: ${failure.title}.`,
    `Workaround: ${failure.remedy.text}`,
    `Run it with: ${formatCommand(`reproduce ${failure.name}`)}`,
  ];
}

/** Returns what a fault does to the system, whichever flag planned it: `--replace` is one step of a rollout. */
function triggerOf(fault: PlannedFault): string {
  if (startsForeignMember(fault)) return 'foreign-member';
  if (isFounding(fault)) return 'founder';
  if (isCrash(fault)) return 'kill';
  return fault.type === 'replace' ? 'restart' : fault.type;
}

const triggersOf = ({ faults }: Plan): string[] => [...new Set(faults.map(triggerOf))].sort();

/**
 * Returns what the plan's restarts change about a member. A failure that needs a change does not explain a plan without
 * it.
 */
function restartChangesOf({ faults }: Plan): string[] {
  return faults.flatMap((fault) => {
    const end = triggerOf(fault) === 'restart' ? processEndOf(fault) : undefined;
    return [
      ...(end?.back === 'without-state' ? ['lost state'] : []),
      ...(end?.moves === true ? ['new address'] : []),
      ...(end?.addressOf === undefined ? [] : ['reused address']),
    ];
  });
}

const settingsOf = ({ channels }: Plan) => channels[0]?.settings ?? {};

/**
 * Returns the settings that the control switches off, such as TLS. The failure does not explain a plan without them.
 */
const requiredFeaturesOf = ({ plan, control }: KnownFailure): string[] =>
  Object.keys(settingsOf(plan)).filter(
    (name) => settingsOf(plan)[name] === true && settingsOf(control)[name] === false,
  );

/** Returns a key that encodes, for each trigger, whether it targets all members. */
function faultExtentOf({ faults, members }: Plan): string {
  const keys = faults.map(
    (fault) => `${triggerOf(fault)} ${!isCrash(fault) && targetsOf(fault).length === members.length}`,
  );
  return [...new Set(keys)].sort().join();
}

/** Returns the lines for the first of the violated properties that has a match. */
export async function knownFailureLines(
  system: string,
  plan: Plan,
  properties: readonly PropertyName[],
): Promise<string[]> {
  const known = await knownFailuresOf(system);
  return (
    properties.map((property) => similarFailureLines({ property, plan }, known)).find(({ length }) => length > 0) ?? []
  );
}
