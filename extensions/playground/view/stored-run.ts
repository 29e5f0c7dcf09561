/** Builds a recording from a stored run of any system under test. Histories contain no messages, so none are drawn. */

import type { EnvironmentLine, FaultLine, HistoryLine, PhaseLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { executedPlan } from '../../../domain/model/plans/executed-plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { migrateVerdict } from '../../../harness/migrations/verdict.ts';
import { type PlannedFault, strengthOf } from '../../../nemesis/registry.ts';
import { orderBySide, partitionLineOf } from '../../../reports/circle/layout.ts';
import { versionOf } from '../../../reports/system-version.ts';
import { plural } from '../../../util/format.ts';
import { clockText } from './fault-labels.ts';
import { itemIdOf, Recorder } from './recorder.ts';
import type { PlaybackFault, Recording } from './recording.ts';

export interface StoredPlayback {
  readonly lines: readonly HistoryLine[];
  /** Without the plan, the sides of a partition are unknown. */
  readonly plan?: Plan | undefined;
  /** Undefined if the run was not checked. */
  readonly verdict?: RunVerdict | undefined;
}

/** Keeps the history lines that playback needs. Of all broadcasts and writes, it tracks only the first. */
export class PlaybackLineFilter {
  readonly lines: HistoryLine[] = [];
  readonly #maxLines: number;
  #itemId: string | undefined;

  constructor(maxLines: number) {
    this.#maxLines = maxLines;
  }

  /** Whether the line limit was exceeded, so that later lines were dropped. */
  get isTruncated(): boolean {
    return this.lines.length > this.#maxLines;
  }

  add(line: HistoryLine): void {
    if (!this.isTruncated && this.#isNeeded(line)) this.lines.push(line);
  }

  #isNeeded(line: HistoryLine): boolean {
    if (line.type === 'process') return line.event !== 'error' && line.event !== 'state';
    if (line.type !== 'observe') return STRUCTURAL_LINE_TYPES.includes(line.type);
    if (isViewChange(line)) return true;
    const itemId = itemIdOf(line);
    this.#itemId ??= itemId;
    return itemId !== undefined && itemId === this.#itemId;
  }
}

const STRUCTURAL_LINE_TYPES: readonly string[] = ['environment', 'member', 'phase', 'fault', 'end'];
const isViewChange = (line: HistoryLine): boolean =>
  line.type === 'observe' && ['status', 'recall'].includes(line.kind);

export function recordingOf({ lines, plan: planned, verdict }: StoredPlayback): Recording {
  const plan = planned && executedPlan(planned, lines);
  const faults = (plan?.faults ?? []) as readonly PlannedFault[];
  const members = orderBySide(plan?.members.map(({ name }) => name) ?? namesIn(lines), faults);
  const timed = withPromptCrashes(
    lines.filter((line) => line.type !== 'environment'),
    faults,
  );
  // Lines from real members arrive late and out of order.
  timed.sort((a, b) => a.time - b.time);
  const tracksRumor = !timed.some(isViewChange);
  const recorder = new Recorder(members, { tracksRumor, hasFormed: plan?.hasFormed });
  for (const line of timed) recorder.line(line);
  const heal = timed.find((line) => line.type === 'phase' && line.phase === 'heal') ?? timed.at(-1);
  const loadMs = (heal?.time ?? 0) / 1e6;
  return {
    // Extend the recording to the last line, because the report may link to any time in the run.
    ...recorder.columns(loadMs, 0, (timed.at(-1)?.time ?? 0) / 1e6),
    members,
    tracksRumor,
    loadMs,
    latencyMs: 1,
    faults: faultIntervalsOf(timed, faults, members, loadMs),
    hungSinceMs: hangsIn(timed, members),
    description: descriptionText(lines, members, planned === undefined),
    analysis: verdict && migrateVerdict(verdict),
  };
}

type TimedLine = Exclude<HistoryLine, { type: 'environment' }>;

/** Dates a crash by its kill. Peers can notice a closed connection before hearsay notices the exit. */
function withPromptCrashes(lines: readonly TimedLine[], faults: readonly PlannedFault[]): TimedLine[] {
  const kills = new Map(faults.filter(({ type }) => type === 'kill').map(({ id, targets = [] }) => [id, targets]));
  const killedAt = new Map<string, number>();
  return lines.map((line) => {
    if (line.type === 'fault' && line.event === 'start')
      for (const member of kills.get(line.fault) ?? []) killedAt.set(member, line.time);
    if (line.type !== 'member') return line;
    const time = killedAt.get(line.member);
    killedAt.delete(line.member);
    return line.event === 'crash' && time !== undefined ? { ...line, time: Math.min(time, line.time) } : line;
  });
}

/** Returns since when each member's process ran without ever responding again. */
function hangsIn(lines: readonly TimedLine[], members: readonly string[]): number[] {
  const since = new Map<string, number>();
  const finalAt = lines.find((line) => line.type === 'phase' && line.phase === 'final')?.time ?? Infinity;
  for (const line of lines) {
    if (line.type !== 'process' && (line.type !== 'member' || line.time >= finalAt)) continue;
    if (line.event === 'start' || line.event === 'unresponsive')
      since.set(line.member, 'since' in line ? line.since : line.time);
    else if (['up', 'responsive', 'crash', 'stop'].includes(line.event)) since.delete(line.member);
  }
  return members.map((name) => (since.get(name) ?? Infinity) / 1e6);
}

export function namesIn(lines: readonly HistoryLine[]): string[] {
  const names = new Set(lines.flatMap((line) => (line.type === 'member' ? [line.member] : [])));
  return [...names].sort(new Intl.Collator('en', { numeric: true }).compare);
}

/** Returns the interval in which each fault was actually active, according to the history. */
function faultIntervalsOf(
  lines: readonly HistoryLine[],
  faults: readonly PlannedFault[],
  members: readonly string[],
  loadMs: number,
): PlaybackFault[] {
  const faultLines = lines.filter((line): line is FaultLine => line.type === 'fault');
  const final = lines.find((line): line is PhaseLine => line.type === 'phase' && line.phase === 'final');
  return faultLines.flatMap((start): PlaybackFault[] => {
    if (start.event !== 'start') return [];
    const end = faultLines.find(
      ({ event, fault, time }) => event === 'end' && fault === start.fault && time >= start.time,
    );
    const endMs = (end?.time ?? Number.POSITIVE_INFINITY) / 1e6;
    // A fault that the heal does not end lasts until the final reads, and is shown as open-ended.
    const outlastsHeal = final !== undefined && endMs >= final.time / 1e6;
    const untilMs = outlastsHeal ? Number.POSITIVE_INFINITY : Math.min(loadMs, endMs);
    const window = { atMs: start.time / 1e6, untilMs };
    const fault = faults.find(({ id }) => id === start.fault);
    if (fault === undefined) return [{ kind: start.kind, ...window, members: [], strength: '' }];
    const targets = (fault.targets ?? []).map((name) => members.indexOf(name));
    const strength = fault.type === 'clock-skew' ? clockText(fault.skewMs) : strengthOf(fault);
    return [{ kind: fault.type, ...window, members: targets, partition: partitionLineOf(fault, members), strength }];
  });
}

function descriptionText(lines: readonly HistoryLine[], members: readonly string[], isWithoutPlan: boolean): string {
  const header = lines.find((line): line is EnvironmentLine => line.type === 'environment');
  const what = header?.product === undefined ? '' : ` of ${versionOf(header.product) ?? header.product}`;
  const where = header === undefined ? '' : ` on ${header.cluster}`;
  const more = isWithoutPlan ? ' Open its plan.json too, to see its partitions.' : '';
  return `Stored run${what}: ${plural(members.length, 'member')}${where}. Its history has no messages.${more}`;
}
