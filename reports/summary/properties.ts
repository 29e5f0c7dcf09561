/** The properties of a run, and their counts. */

import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import {
  definitionOf,
  isPropertyName,
  type PropertyName,
  propertiesWhere,
} from '../../domain/model/properties/catalogue.ts';
import {
  excusedViolations,
  isExempt,
  isMostlyExempt,
  isUnchecked,
  propertiesHeld,
  whyPartlyChecked,
} from '../../domain/model/results/verdict-display.ts';
import type { PropertyResult, RunVerdict } from '../../domain/model/verdict.ts';
import { whyDetectionUnchecked } from './guarantees.ts';
import { isMainProperty } from './main-properties.ts';
import type { PropertyCounts, PropertyRow, PropertyStatus } from './model.ts';
import { outOfModelOf } from './out-of-scope.ts';

function propertyStatus(property: PropertyResult): PropertyStatus {
  const { verdict, violations, expected } = property;
  if (isMostlyExempt(property)) return 'unchecked';
  if (verdict === 'valid' && expected !== undefined) return 'allowed';
  if (verdict !== 'not-applicable') return verdict;
  return violations > 0 ? 'allowed' : 'unchecked';
}

export function propertyRows(run: Pick<RunVerdict, 'verdict' | 'properties' | 'metrics'>): PropertyRow[] {
  // If no property of the subject was checked, the reasons for that explain the verdict.
  const isUntested = run.verdict === 'unknown' && run.properties.every(({ verdict }) => verdict !== 'unknown');
  // A note gives the reason for this one.
  const isNoted = (name: PropertyName): boolean => name === 'detection' && whyDetectionUnchecked(run) !== undefined;
  return run.properties.map((property) => {
    const { name, channel, witness, isOpen = false } = property;
    const isPartlyChecked = whyPartlyChecked(property) !== undefined && !isMostlyExempt(property);
    const status = isPartlyChecked ? 'allowed' : propertyStatus(property);
    const isGap = (isUntested || isOpen || isMostlyExempt(property)) && !isNoted(name);
    const isNotable = status === 'unchecked' ? isGap : status !== 'valid';
    const isUnclaimed = property.beyondClaims !== undefined && !isExempt(property);
    const reason = reasonOf(property);
    return { name, protocol: channel, status, reason, witness, isNotable, isUnclaimed, isPartlyChecked };
  });
}

export function reasonOf(property: PropertyResult): string {
  const partly = whyPartlyChecked(property);
  if (partly !== undefined) return `${partly}: ${property.reason}`;
  const outOfModel = outOfModelOf(property);
  return outOfModel === undefined ? property.reason : `${outOfModel.found}; not a defect: ${outOfModel.why}`;
}

export function propertyCounts(run: Pick<RunVerdict, 'properties' | 'unpromised'>): PropertyCounts {
  const counts = { valid: 0, invalid: 0, unknown: 0, allowed: 0, unchecked: 0 };
  for (const property of run.properties) counts[propertyStatus(property)]++;
  const applicable = counts.valid + counts.invalid + counts.unknown;
  const open = run.properties.filter(
    (property) => (isUnchecked(property) && property.isOpen) || isMostlyExempt(property),
  ).length;
  return {
    ...counts,
    applicable,
    open,
    excused: excusedViolations(run.properties),
    guaranteed: propertiesHeld(run).filter((property) => propertyStatus(property) === 'valid').length,
  };
}

const STATUSES: readonly PropertyStatus[] = ['invalid', 'unknown', 'allowed', 'valid', 'unchecked'];

export function worstFirst(properties: readonly PropertyRow[]): PropertyRow[] {
  return properties.toSorted((a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status));
}

/** Returns a function that adds its meaning to the name of a property, the first time that it sees the name. */
export function createExplainer(): (name: string) => string {
  const left = new Set(propertiesWhere(({ held }) => held));
  return (name) => (isPropertyName(name) && left.delete(name) ? `${name} (${definitionOf(name).held})` : name);
}

/** Longer reasons for not checking a property are left to the full list, unless it is a main one. */
const MAX_INLINE_REASON = 30;

/**
 * Groups the names of properties by status, worst first, and then by protocol. Those of no protocol belong to the
 * `run`.
 */
export function propertyGroups(properties: readonly PropertyRow[]) {
  return STATUSES.flatMap((status) => {
    const byLabel = new Map<string, string[]>();
    const rows = properties.filter((property) => property.status === status);
    for (const { name, reason, isUnclaimed, protocol = 'run' } of rows.toSorted(
      (a, b) => Number(!a.protocol) - Number(!b.protocol),
    )) {
      const why = isUnclaimed ? 'not guaranteed' : reason;
      const isShown = why && (why.length <= MAX_INLINE_REASON || isMainProperty(name));
      if (status !== 'unchecked')
        byLabel.getOrInsertComputed(protocol === MAELSTROM_PROTOCOL ? 'program' : protocol, () => []).push(name);
      else byLabel.getOrInsertComputed('not checked', () => []).push(isShown ? `${name} (${why})` : name);
    }
    return [...byLabel].map(([label, names]) => ({ status, label, names: [...new Set(names)] }));
  });
}

export function propertyName({ name, channel }: PropertyResult): string {
  return channel === undefined ? name : `${name} [${channel}]`;
}
