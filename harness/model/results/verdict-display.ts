/** The headline label and colour of a run, shared by the terminal, the report and the multi-run page. */
import { plural } from '../../util/format.ts';
import { EXIT, type PropertyResult, type RunVerdict, type Serving } from '../verdict.ts';

/**
 * The colour class. `valid`: the guarantees held and there were no anomalies. `doubt`: a warning, the run needs a
 * closer look.
 */
export type Tone = 'valid' | 'doubt' | 'invalid';

/** An error rate above this is an anomaly. */
const MAX_ERROR_RATE = 0.01;
/** An outage longer than this is an anomaly, even if no client requested the data. */
const NOTABLE_OUTAGE_MS = 1000;

/** Describes a violation of each property. */
export const VIOLATION_TEXTS: Readonly<Record<string, string>> = {
  'lost-writes': 'acknowledged writes were lost',
  'stale-reads': 'reads missed acknowledged writes',
  'phantom-values': 'reads returned values that no client wrote',
  'version-order': 'key versions went backwards or were reused',
  linearizability: 'operations were not linearizable',
  log: 'logs lost or reordered messages',
  isolation: 'transactions were not isolated',
  availability: 'transactions failed on running members',
  convergence: 'views did not converge in time',
  readiness: 'members did not become or stay ready',
  detection: 'a crash was not detected in time',
  ghosts: 'departed members stayed in views',
  accuracy: 'running members were marked dead',
  refutation: 'members violated the suspicion or incarnation rules',
  reinstatement: 'running members stayed marked dead',
  failover: 'failover did not complete in time',
  'membership-legality': 'members made illegal status transitions',
  'cluster-isolation': 'two clusters merged',
  'needless-failover': 'healthy members were failed over',
  service: 'writes did not recover in time',
  'final-availability': 'the cluster did not serve clients after the heal',
  'join-before-serving': 'members served clients before they had joined',
  'api-calls': 'API calls failed or hung',
  'api-data': 'data of API calls was lost or altered',
  assertions: 'assertions failed',
  'graceful-leave': 'members that left were marked dead',
  survival: 'healthy members were shut down',
  coverage: 'broadcasts did not reach enough members',
  delivery: 'broadcasts were duplicated or altered',
  'broadcast-safety': 'reliable broadcasts were lost, duplicated or altered',
  'mass-conservation': 'exchanges did not conserve mass',
  estimate: 'aggregate estimates were out of tolerance',
  'consensus-safety': 'consensus safety was violated',
  'consensus-termination': 'decisions were late or missing',
  answers: 'responses to clients were wrong',
  answered: 'members stopped responding to clients',
  preload: 'the shared state was not filled',
  'fault-effect': 'a fault had no effect',
  'return-to-idle': 'members did not return to idle',
  'no-crash': 'a member crashed',
  responsiveness: 'a member ran but did not respond',
};

const DATA_LOSS: readonly string[] = ['lost-writes', 'log', 'mass-conservation'];

/** Properties whose reason already counts the data that did not reach all members. */
const LOSS_PROPERTIES: readonly string[] = ['lost-writes', 'coverage', 'broadcast-safety'];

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
export const isExempt = ({ beyondClaims }: Pick<PropertyResult, 'beyondClaims'>): boolean =>
  beyondClaims !== undefined && !beyondClaims.startsWith(NOT_GUARANTEED);

/**
 * Says which part of a valid property was excused or skipped. Undefined if all of it was checked, or if it is not
 * valid.
 */
export function whyPartlyChecked({ verdict, judgedShare = 1, details }: PropertyResult): string | undefined {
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
  return parts.length === 0 ? undefined : `partly checked (${parts.join(', ')})`;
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
    .sort((a, b) => Number(DATA_LOSS.includes(b.name)) - Number(DATA_LOSS.includes(a.name)))
    .map(({ name }) => describeViolation(name));
  const { operations = 0, failed = 0 } = clients ?? {};
  const isLossReported = properties.some(
    ({ name, violations, details }) =>
      LOSS_PROPERTIES.includes(name) && (violations > 0 || lostWithReplicas(details) > 0),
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
export function describeViolation(property: string): string {
  return VIOLATION_TEXTS[property] ?? `${property} was violated`;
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

/**
 * Prefix of the out-of-model reason (`beyondClaims`) in stored verdicts whose plan has more, or worse, Byzantine
 * members than the protocol tolerates.
 */
export const TOLERANCE_EXCEEDED = 'outside the Byzantine fault model';

/** Prefix of the reason (`beyondClaims`) if a claim does not apply even without faults. */
export const NOT_GUARANTEED = 'not guaranteed in this configuration';

const OUT_OF_MODEL = 'outside the fault model';

/** Replaces the out-of-model prefixes that earlier releases stored in a verdict's reasons. */
export const withCurrentPrefix = (reason: string): string =>
  reason.replace(/^beyond the claimed tolerance/, TOLERANCE_EXCEEDED).replace(/^beyond the claims/, OUT_OF_MODEL);

/** Expands the stored reason why a plan is outside the fault model to a phrase that stands alone. */
export function outOfModelText(stored: string): string {
  const reason = withCurrentPrefix(stored);
  return reason.startsWith(TOLERANCE_EXCEEDED) || reason.startsWith(NOT_GUARANTEED)
    ? reason
    : `${OUT_OF_MODEL} (${reason})`;
}
