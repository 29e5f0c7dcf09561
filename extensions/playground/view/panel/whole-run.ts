/** Panels about the whole run: its faults and its metrics. */
import { describeReading, specOfName } from '../../../../domain/facts/metrics/format-metric.ts';
import { readMetric, splitStatistic } from '../../../../domain/model/results/measurements.ts';
import { at } from '../../../../reports/circle/at.ts';
import { capitalize, formatDuration, formatNumber } from '../../../../util/format.ts';
import { faultTitle, runSuffix, seconds } from '../fault-labels.ts';
import { button, el, note } from '../page/dom.ts';
import type { Player } from '../page/player.ts';
import type { Recording } from '../recording.ts';
import type { UserAction } from '../scenario-spec.ts';

const MAX_FAULTS = 8;

export function faultsPanel(player: Player, { faults, members, scenario }: Recording): Node[] {
  if (faults.length === 0) return [];
  const rows = faults.slice(0, MAX_FAULTS).map((fault, index) => {
    const title = faultTitle(members, fault);
    const until = Number.isFinite(fault.untilMs) ? seconds(fault.untilMs) : 'the end';
    const window = el('small', { className: 'note' }, `${seconds(fault.atMs)} to ${until}`);
    const action = scenario?.actions[index];
    const buttons = action === undefined ? [] : buttonsOf(player, action, index, title);
    return el('li', {}, el('span', {}, title, window), ...buttons);
  });
  const rest = faults.length - rows.length;
  const more = rest > 0 ? [note(`and ${rest} more, in the timeline`)] : [];
  return [el('h2', {}, 'Faults'), el('ul', {}, ...rows), ...more];
}

function buttonsOf(player: Player, action: UserAction, index: number, title: string): HTMLElement[] {
  const replace = (...next: readonly UserAction[]): void =>
    player.setActions(player.scenario.actions.toSpliced(index, 1, ...next));
  const endHere = button('End here', () => replace({ ...action, untilMs: Math.min(player.nowMs, action.untilMs) }));
  // The page disables this button while the playback time is before the action's start.
  endHere.dataset.from = String(action.atMs);
  const remove = button('Remove', () => replace(), { ariaLabel: `Remove: ${title}` });
  if (action.type !== 'cut') return [endHere, remove];
  const toggleOneWay = (): void => replace({ ...action, oneWay: !action.oneWay });
  return [button('One way', toggleOneWay, { ariaPressed: String(action.oneWay) }), endHere, remove];
}

export function metricsPanel(run: Recording): Node[] {
  if (run.readyMs !== undefined || (run.tracksRumor && run.itemKind === undefined)) return [];
  const rows = run.tracksRumor ? rumorMetrics(run) : membershipMetrics(run);
  const entries = rows.flatMap(([term, value]) =>
    value === undefined ? [] : [el('dt', {}, term), el('dd', {}, value)],
  );
  return [el('h2', {}, `Metrics${runSuffix(run)}`), el('dl', {}, ...entries)];
}

type MetricEntry = readonly [term: string, value: string | undefined];

function rumorMetrics({ moments, sent, members }: Recording): MetricEntry[] {
  const since = (coverage: 'half' | 'all'): string => {
    const found = moments.find((moment) => moment.coverage === coverage);
    return found === undefined ? 'never' : formatDuration(Math.round(found.ms - at(moments, 0).ms));
  };
  return [
    ['Dissemination to 50%', since('half')],
    ['Dissemination to all', since('all')],
    ['Messages per member', sent.length === 0 ? undefined : (sent.length / members.length).toFixed(1)],
  ];
}

/** At 0 these say nothing: every crash was detected, or bytes were not counted. */
const HIDDEN_AT_ZERO = ['unnoticed_death_ms', 'bytes_per_member_second'];
const MEMBERSHIP_METRICS = [
  'detection_ms.max',
  'merge_ms.max',
  'unnoticed_death_ms',
  'false_suspicions_per_member_hour',
  'bytes_per_member_second',
];

export function membershipMetrics({ analysis, curves, maxCount }: Recording): MetricEntry[] {
  const entries = MEMBERSHIP_METRICS.map((name): MetricEntry => {
    const reading = analysis && readMetric(analysis, name);
    const { statistic } = splitStatistic(name);
    const title = capitalize([specOfName(name)?.title, statistic].filter(Boolean).join(', '));
    const isShown = reading !== undefined && (reading.high > 0 || !HIDDEN_AT_ZERO.includes(name));
    return [title, isShown ? describeReading(name, reading) : undefined];
  });
  const peak = Math.round(Math.max(...at(curves, 0)) * maxCount);
  return [...entries, ['Peak concurrent false positives', `${formatNumber(peak)} of ${formatNumber(maxCount)}`]];
}
