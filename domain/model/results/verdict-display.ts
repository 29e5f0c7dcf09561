/** The headline label and colour of a run, shared by the terminal, the report and the multi-run page. */

import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { definitionOf, type PropertyName } from '../properties/catalogue.ts';
import type { PropertyResult, RunVerdict, Serving } from '../verdict.ts';

/**
 * The colour class. `valid`: the guarantees held and there were no anomalies. `doubt`: a warning, the run needs a
 * closer look.
 */
export type Tone = 'valid' | 'doubt' | 'invalid';

/** An error rate above this is an anomaly. */
const MAX_ERROR_RATE = 0.01;
/** An outage longer than this is an anomaly, even if no client requested the data. */
const NOTABLE_OUTAGE_MS = 1000;

const isDataLoss = ({ name }: PropertyResult): boolean => definitionOf(name).harm === 'lost-data';

/**
 * Counts the acknowledged items that were lost together with all members that stored them. Checkers use one of two
 * keys.
 */
export const lostWithReplicas = (details: PropertyResult['details']): number =>
  Number(details?.goneWithNodes ?? details?.notObliged ?? 0);

/** Counts the violations that do not fail the run, because a claim does not cover them. */
export const excusedViolations = (properties: readonly PropertyResult[]): number =>
  properties.reduce(
    (sum, { verdict, violations, details }) =>
      sum + (verdict === 'not-applicable' ? violations : Number(details?.excused ?? 0)) + lostWithReplicas(details),
    0,
  );

/** Whether the subject guarantees the property in this configuration, but the run left its fault model. */
export const isExempt = ({ exemptions = [] }: Pick<PropertyResult, 'exemptions'>): boolean =>
  exemptions.length > 0 && exemptions.every(({ cause }) => cause !== 'unclaimed');

/** Whether a valid property was exempt for most of the run. It is then shown as not checked. */
export const isMostlyExempt = ({ verdict, judgedShare = 1 }: PropertyResult): boolean =>
  verdict === 'valid' && judgedShare < 0.5;

/**
 * Says which part of a valid property was excused or skipped. Undefined if all of it was checked, or if it is not
 * valid.
 */
export function whyPartlyChecked(property: PropertyResult): string | undefined {
  const { verdict, judgedShare = 1, details } = property;
  if (verdict !== 'valid') return undefined;
  const [excused, skipped] = [
    Number(details?.excused ?? 0) + lostWithReplicas(details),
    Number(details?.unjudged ?? 0),
  ];
  const parts = [
    judgedShare < 1 && `${Math.ceil(100 * (1 - judgedShare))}% of the run exempt`,
    excused > 0 && `${excused} excused`,
    skipped > 0 && `${plural(skipped, 'case')} skipped`,
  ].filter(Boolean);
  return parts.length === 0
    ? undefined
    : `${isMostlyExempt(property) ? 'not' : 'partly'} checked (${parts.join(', ')})`;
}

/** Whether the property has no verdict, and no excused violation either. */
export const isUnchecked = ({ verdict, violations }: PropertyResult): boolean =>
  verdict === 'not-applicable' && violations === 0;

/**
 * Returns a run's anomalies that no guarantee covers, as short lower-case sentences, worst first. `beyondClaims` marks
 * a property outside the fault model, `isOpen` one that could not be checked; `refusals` of `answers` status reports
 * said "unavailable".
 */
export function unclaimedAnomalies(
  run: Pick<RunVerdict, 'properties' | 'clients' | 'serving' | 'isOverloaded'> & Partial<Pick<RunVerdict, 'metrics'>>,
): readonly string[] {
  const { properties, clients, serving, metrics } = run;
  const isNotGuaranteed = ({ verdict, violations, beyondClaims, details }: PropertyResult): boolean =>
    verdict !== 'invalid' && ((beyondClaims !== undefined && violations > 0) || lostWithReplicas(details) > 0);
  const violated = properties
    .filter(isNotGuaranteed)
    .sort((a, b) => Number(isDataLoss(b)) - Number(isDataLoss(a)))
    .map(({ name }) => describeViolation(name));
  const { operations = 0, failed = 0 } = clients ?? {};
  const isLossReported = properties.some(
    ({ name, violations, details }) =>
      definitionOf(name).countsUndelivered && (violations > 0 || lostWithReplicas(details) > 0),
  );
  const anomalies = [...new Set(violated)];
  if ((metrics?.broadcasts_missing || metrics?.missed_while_down) && !isLossReported)
    anomalies.push('some broadcasts did not reach all members');
  if (failed > MAX_ERROR_RATE * operations) anomalies.push('client operations failed');
  if (properties.some(({ name, isOpen }) => name === 'fault-effect' && isOpen === true))
    anomalies.push('the faults had no effect');
  if (operations === 0 && (serving?.unserved?.forMs ?? 0) > NOTABLE_OUTAGE_MS)
    anomalies.push('data was temporarily unavailable');
  if (serving !== undefined && serving.refusals > MAX_ERROR_RATE * serving.answers)
    anomalies.push(outageText(run) ?? `${describeUnavailable(serving)} could not serve clients`);
  return anomalies;
}

/**
 * Describes the worst anomaly: the system never served clients again (`notAgain`). Undefined if it recovered, or if
 * that is unknown.
 */
export function outageText({ serving }: Pick<RunVerdict, 'serving'>): string | undefined {
  if ((serving?.notAgain?.forMs ?? 0) < NOTABLE_OUTAGE_MS) return undefined;
  return `${serving?.system} never resumed serving clients`;
}

function describeUnavailable({ refused }: Serving): string {
  return new Set(refused.flatMap(({ members }) => members)).size === 1 ? 'one member' : 'members';
}

/** Describes a violation of this property in a short sentence. */
export function describeViolation(property: PropertyName): string {
  return definitionOf(property).violated;
}

/**
 * Returns the guaranteed properties that were checked and held. Protocols in `unpromised` get hearsay's default checks,
 * which do not count unless the system guarantees them too (`isPromised`).
 */
export function propertiesHeld(run: Pick<RunVerdict, 'properties' | 'unpromised'>): readonly PropertyResult[] {
  const { properties, unpromised = [] } = run;
  return properties.filter(
    ({ verdict, channel, isPromised }) =>
      verdict === 'valid' && channel !== undefined && (isPromised === true || !unpromised.includes(channel)),
  );
}

export interface VerdictDisplay {
  readonly word: 'valid' | 'invalid' | 'unknown' | 'SLO missed';
  readonly tone: Tone;
}

/**
 * Returns a run's label and colour class (`doubt` is a warning). `anomalies` come from `unclaimedAnomalies`;
 * `isGuaranteed` means that some guarantee held.
 */
export function verdictDisplay(
  { verdict, exitCode }: { readonly verdict: string; readonly exitCode?: number | undefined },
  anomalies: readonly string[],
  isGuaranteed = true,
): VerdictDisplay {
  if (verdict === 'invalid') return { word: 'invalid', tone: 'invalid' };
  if (exitCode === EXIT.slo) return { word: 'SLO missed', tone: 'invalid' };
  if (verdict !== 'valid' || exitCode === EXIT.unknown) return { word: 'unknown', tone: 'doubt' };
  const isClean = anomalies.length === 0 && isGuaranteed && exitCode !== EXIT.interrupted;
  return { word: 'valid', tone: isClean ? 'valid' : 'doubt' };
}

/** Begins the reason of an exemption with the cause `byzantine`. */
export const TOLERANCE_EXCEEDED = 'outside the Byzantine fault model';

/** Begins the reason of an exemption with the cause `unclaimed`. */
export const NOT_GUARANTEED = 'not guaranteed in this configuration';

export const OUT_OF_MODEL = 'outside the fault model';

/** Expands the reason why a plan is outside the fault model to a phrase that stands alone. */
export function outOfModelText(reason: string, [first]: PropertyResult['exemptions'] = []): string {
  return first?.cause === 'byzantine' || first?.cause === 'unclaimed' ? reason : `${OUT_OF_MODEL} (${reason})`;
}

/** Names the recoveries whose views were still wrong, within their bound, when the next fault came. */
export function unjudgedRecoveries(properties: readonly PropertyResult[]): string[] {
  const all = properties.flatMap(({ details }) => details?.unjudgedRecoveries ?? []);
  return [...new Set(all.map(String))];
}
