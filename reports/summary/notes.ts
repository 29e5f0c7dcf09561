/**
 * What a reader should know about a run although it violates no property: data loss, outages, false positives, an
 * overloaded host.
 */

import { blocksLinks } from '../../domain/facts/membership/separations.ts';
import { AMOUNT_SPECS } from '../../domain/facts/metrics/declarations/amounts.ts';
import { specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { OVERLOADED } from '../../domain/model/recorded/overload.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import { unclaimedAnomalies, unjudgedRecoveries } from '../../domain/model/results/verdict-display.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { isPartitionFault, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { formatDuration, formatNumber, listed, names, plural } from '../../util/format.ts';
import { servingText, wasAlwaysServing } from './availability.ts';
import { clientsText, downMembersText, probesText, requestsText, type Workloads } from './clients.ts';
import { partlyCheckedText, whyDetectionUnchecked } from './guarantees.ts';
import { contentionText, injectorText } from './host.ts';
import { ratesText } from './load.ts';
import { memberAnomalyTexts, missedPartitionText, undetectedCrashText, unjudgedText } from './members.ts';
import type { Note, Value } from './model.ts';
import { readValue } from './values.ts';

type NoteSource = Omit<RunVerdict, 'format' | 'version' | 'runDir'>;

/** `isBrief` keeps only what changes a reader's conclusions, without the details. */
export function notesOf(
  run: NoteSource,
  plan: Pick<Plan, 'workloads' | 'faults' | 'systemData'>,
  isBrief = false,
): Note[] {
  const { workloads, faults } = plan;
  const { clients, serving, properties } = run;
  const allowed = unclaimedAnomalies({ properties });
  const reported = properties.filter(({ violations }) => violations > 0).map(({ name }) => name);
  const isClientsNotable = clients !== undefined && (clients.failed > 0 || clients.operations === 0);
  const whyUnchecked = whyDetectionUnchecked(run);
  const [missed, unjudged] = [run.members?.missedPartition, unjudgedText(unjudgedRecoveries(properties))];
  const isDisturbed = run.isOverloaded || run.stalledMs !== undefined;
  const disturbance = run.overrun ?? (isDisturbed ? (run.stall ?? OVERLOADED) : undefined);
  return [
    ...notes('data-loss', allowed.length > 0 && `allowed anomalies: ${listed(allowed)}`),
    ...notes('data-loss', amountsText([run], reported)),
    ...notes('coverage', ...incompleteBroadcasts(run, isBrief)),
    ...notes(
      'outage',
      !isBrief && outagesText(run, workloads),
      clients && probesText(clients, plan),
      serving && !(isBrief && wasAlwaysServing(serving)) && servingText(serving),
    ),
    ...notes('clients', isClientsNotable ? clientsText(clients, workloads, isBrief) : downMembersText(run)),
    ...notes('membership', undetectedText(run), ...memberAnomalyTexts(run), falsePositivesText(run, faults, isBrief)),
    ...notes('membership', missed && missedPartitionText(missed), ...assistanceTexts(run)),
    ...notes('evidence', unjudged && `not judged: ${unjudged}`),
    ...notes('evidence', whyUnchecked && `failure detection was not checked: ${whyUnchecked}`, partlyCheckedText(run)),
    ...notes('evidence', ...properties.map(excusedDetectionsText)),
    ...notes('evidence', ...properties.map(({ details }) => details?.chanceNote?.toString())),
    ...notes(
      'host',
      contentionText([run]),
      run.lateFaults,
      injectorText([run]) ?? (disturbance && `${disturbance}, so times may be longer than the cluster needs`),
    ),
    ...notes('setup', ...(run.caveats ?? [])),
    ...notes('load', !isBrief && ratesText(run, faults.length > 0)),
  ];
}

export function notes(kind: Note['kind'], ...texts: readonly (string | false | undefined)[]): Note[] {
  return texts.flatMap((text) => (text ? [{ kind, text }] : []));
}

/** The outages that certainly occurred. The longest of all is left out if it is that of reads or writes. */
export function outagesOf(measurements: Measurements): Value[] {
  const [write, read, any] = ['write_outage_ms', 'read_outage_ms', 'outage_ms'].map((key) =>
    readValue(measurements, key),
  );
  const isOther = (any?.low ?? 0) > Math.max(write?.low ?? 0, read?.low ?? 0);
  return [write, read, isOther ? any : undefined].flatMap((value) => (value?.low ? [value] : []));
}

export function outagesText(
  measurements: Measurements & Pick<RunVerdict, 'clients'>,
  workloads: Workloads = [],
): string | undefined {
  const shown = outagesOf(measurements);
  const isOther = shown.some(({ name }) => name === 'outage_ms');
  if (shown.length === 0) return undefined;
  const texts = shown.map(({ name, text }) => `${specOfName(name)?.title} ${text} (${name})`);
  const longest = measurements.clients?.asked.toSorted((a, b) => b.outageMs - a.outageMs)[0];
  const requests = isOther && longest !== undefined ? ` for ${requestsText(longest, workloads)}` : '';
  const share = readValue(measurements, 'outage_share');
  const keys = share?.value ? `, for up to ${share.text} of the probed keys` : '';
  const isCensored = shown.some(({ high }) => high === Number.POSITIVE_INFINITY);
  return `${texts.join(', ')}${requests}${keys}${isCensored ? '; its end was not observed: the affected member got no later request of this kind, or none that succeeded' : ''}`;
}

/** Returns what wrappers and adapters did towards convergence. */
function assistanceTexts({ properties }: NoteSource): string[] {
  return properties.flatMap(({ details }) => (typeof details?.assistance === 'string' ? [details.assistance] : []));
}

function incompleteBroadcasts({ metrics, properties }: NoteSource, isBrief: boolean): string[] {
  const suffix = '/broadcasts_missing';
  return Object.entries(metrics).flatMap(([key, missing]) => {
    if (!key.endsWith(suffix) || typeof missing !== 'number' || missing === 0) return [];
    const protocol = key.slice(0, -suffix.length);
    const all = Math.round(missing / Number(metrics[`${key}_share`]));
    const isBestEffort = properties.some(
      ({ name, channel, verdict }) => name === 'coverage' && channel === protocol && verdict !== 'invalid',
    );
    const ofProtocol = protocol === MAELSTROM_PROTOCOL ? '' : ` of ${protocol}`;
    const text = `${formatNumber(missing)} of ${plural(all, 'broadcast')}${ofProtocol} missed a member`;
    const why = isBrief ? '' : ': the coverage property skips broadcasts during severe faults';
    return [isBestEffort ? `${text}, which best-effort delivery allows${why}` : text];
  });
}

/** A crash that ended before anyone could have detected it is not worth a note. */
function undetectedText(run: NoteSource): string | undefined {
  const undetectedMs = readValue(run, 'unnoticed_death_ms')?.low ?? 0;
  const slowest = readValue(run, 'detection_ms.max');
  return undetectedMs > 0 && undetectedMs >= (slowest?.low ?? 0) ? undetectedCrashText(run) : undefined;
}

/** Names the kinds of fault in the run that keep members from hearing each other. */
function separationsText(faults: readonly PlannedFault[]): string {
  const kinds = faults.flatMap((fault) => {
    if (blocksLinks(fault)) return isPartitionFault(fault) ? 'a partition' : 'heavy loss';
    const action = processOf(fault)?.action;
    return action === undefined ? [] : action === 'pause' ? 'a pause' : 'a restart';
  });
  return [...new Set(kinds)].join(' or ') || 'a fault';
}

function falsePositivesText(run: NoteSource, faults: readonly PlannedFault[], isBrief: boolean): string | undefined {
  const { properties, members = {}, unpromised = [] } = run;
  const rate = readValue(run, 'false_deaths_per_member_hour');
  if (rate === undefined || (isBrief && rate.value === 0)) return undefined;
  const detection = readValue(run, 'detection_ms.min');
  // Some systems never mark a member dead, so a count of zero would be vacuous.
  const marksMembersDead =
    rate.value > 0 ||
    Number.isFinite(detection?.high) ||
    (detection === undefined &&
      properties.some(({ name, channel = '' }) => name === 'detection' && !unpromised.includes(channel)));
  if (!marksMembersDead) return undefined;
  const { falsePositives = 0, connectedDeaths = 0, separatedDeaths = 0, pausedMembers = [] } = members;
  if (isBrief)
    return `a running, reachable member was wrongly marked dead (${plural(falsePositives, 'false positive')})`;
  const perHour = `${formatNumber(rate.value)} per member-hour`;
  const mistakes = `${formatNumber(falsePositives)} (${perHour}), by ${plural(connectedDeaths, 'observer')}`;
  const count = rate.value === 0 ? '0' : mistakes;
  const separated =
    separatedDeaths === 0
      ? ''
      : `. Members marked each other dead ${plural(separatedDeaths, 'time')} because of ${separationsText(faults)}, which is not a false positive`;
  const paused =
    pausedMembers.length === 0
      ? ''
      : `; marked dead while paused${properties.some(({ name, violations }) => name === 'responsiveness' && violations > 0) ? ' or hung' : ''}: ${names(pausedMembers)}`;
  return `false positives: ${count}${separated}${paused}`;
}

function excusedDetectionsText({ verdict, details }: RunVerdict['properties'][number]): string | undefined {
  if (verdict !== 'valid' || details?.excused === undefined) return undefined;
  const late = `${plural(Number(details.excused), 'detection')} took longer than the bound of ${formatDuration(Number(details.boundMs))}`;
  return `${late}, which other faults excuse; --kill alone decides whether the detector is too slow`;
}

/** Gossip is expected to have stale reads and missed deliveries, which the latency table shows. */
const SHOWN_AMOUNTS = ['lost_keys', 'unreadable_keys', 'diverged_keys', 'missed_while_down', 'duplicate_deliveries'];

/**
 * Names the data that was lost or wrong in all these runs. `reported` are the properties that already state their
 * violations.
 */
export function amountsText(
  runs: readonly Pick<Measurements, 'amounts'>[],
  reported: readonly string[] = [],
): string | undefined {
  const texts = SHOWN_AMOUNTS.flatMap((name) => {
    const { title, property = '' } = AMOUNT_SPECS.get(name) ?? {};
    const sum = (part: 0 | 1): number => runs.reduce((total, { amounts }) => total + (amounts?.[name]?.[part] ?? 0), 0);
    return sum(0) === 0 || reported.includes(property)
      ? []
      : `${title}: ${formatNumber(sum(0))} of ${formatNumber(sum(1))} (${name})`;
  });
  return texts.length === 0 ? undefined : `${runs.length > 1 ? 'in all runs together, ' : ''}${texts.join('; ')}`;
}
