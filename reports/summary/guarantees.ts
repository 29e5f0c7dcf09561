/** How far a run's guarantees were checked, and the label that follows from it. */

import {
  isMostlyExempt,
  propertiesHeld,
  unclaimedAnomalies,
  type VerdictDisplay,
  verdictDisplay,
} from '../../domain/model/results/verdict-display.ts';
import type { PropertyResult, RunVerdict } from '../../domain/model/verdict.ts';
import { listed } from '../../util/format.ts';

/** The parts of a verdict that decide its label and colour. */
type GuaranteeResults = Pick<RunVerdict, 'properties' | 'clients' | 'serving' | 'unpromised' | 'isOverloaded'>;

/** Returns the label and colour that represent a run's overall result. */
export function runDisplay(verdict: GuaranteeResults & Pick<RunVerdict, 'verdict' | 'exitCode'>): VerdictDisplay {
  return verdictDisplay(verdict, unclaimedAnomalies(verdict), propertiesHeld(verdict).length > 0);
}

/** Names the guarantees that faults exempted from checking for most of the run. Undefined if there are none. */
export function partlyCheckedText(result: Pick<RunVerdict, 'properties' | 'unpromised'>): string | undefined {
  const partly = propertiesHeld(result).filter(isMostlyExempt);
  if (partly.length === 0) return undefined;
  const names = [...new Set(partly.map(({ name }) => name))];
  return `${listed(names)} ${names.length === 1 ? 'was' : 'were'} not checked for most of the run`;
}

/**
 * Returns why failure detection was not checked although members crashed, such as a plan outside the fault model
 * (`beyondClaims`). Undefined if it was, or if none crashed.
 */
export function whyDetectionUnchecked(result: Pick<RunVerdict, 'properties' | 'metrics'>): string | undefined {
  const { properties, metrics } = result;
  const hadCrashes = metrics.detection_ms !== undefined || metrics.unnoticed_death_ms !== undefined;
  const guarantees = properties.filter(({ name }) => name === 'detection');
  if (!hadCrashes || guarantees.some(({ verdict, violations }) => verdict !== 'not-applicable' || violations > 0))
    return undefined;
  const [detection]: readonly (PropertyResult | undefined)[] = guarantees;
  return detection === undefined ? 'the subject does not guarantee it' : (detection.beyondClaims ?? detection.reason);
}
