/** Spends the time of a gate on the runs that its tracks want, the most valuable first. It knows no plans or files. */
import { PRIORITIES, type Priority } from '../../../domain/slo/decision/levels.ts';
import { sumOf } from '../../../util/statistics.ts';
import type { Job, Track, Want } from './track.ts';

export interface Clock {
  now(): number;
  /** Resolves when a run has ended, or the host may have room. */
  nextEvent(): Promise<void>;
}

export interface BudgetOptions {
  readonly clock: Clock;
  /** Returns the time by which all runs must have ended. Undefined without a time limit. */
  readonly deadline?: (() => number) | undefined;
  /** No run starts after it. */
  readonly signal?: AbortSignal | undefined;
  /** Whether a further track is about to be added to the list. */
  expectsTrack?(): boolean;
  /** Ends the runs that are under way. */
  cutOff(): void;
  /** Called before each wait, with the want for which each track last started a run. */
  onWait?: ((served: ReadonlyMap<Track, Want>) => void) | undefined;
}

export interface Spent {
  /** Why runs that were wanted did not start. */
  readonly endedBy: 'nothing' | 'time' | 'failure';
  /** An estimate of the time that would have decided all tracks. */
  readonly neededMs: number;
}

interface Choice {
  readonly track: Track;
  readonly want: Want;
  readonly job: Job;
  /** Lower comes first, item by item. */
  readonly order: readonly number[];
}

/** Once a gate with a time limit has failed, only these still run. */
const AFTER_FAILURE = PRIORITIES.indexOf('minimum');

/** A run is urgent once the time left is less than this many times its length. */
const URGENT_LENGTHS = 3;
/** Urgent runs that a pass needs go ahead of these, since shorter runs can still start later. */
const OVERTAKES: Partial<Record<Priority, Priority>> = { minimum: 'minimum', measurement: 'reproduction' };

function rankOf(priority: Priority, runMs: number, leftMs: number): number {
  const overtaken = leftMs < URGENT_LENGTHS * runMs ? OVERTAKES[priority] : undefined;
  return overtaken === undefined ? PRIORITIES.indexOf(priority) : PRIORITIES.indexOf(overtaken) - 0.5;
}

/** The old build catches up before a further pair starts. */
function jobFor({ before, after, model }: Want, { started }: Track['runs']): Job | undefined {
  if (started.before < Math.min(before, started.after)) return { sides: ['before'] };
  if (started.after >= after) return undefined;
  return {
    sides: started.before === started.after && started.before < before ? ['before', 'after'] : ['after'],
    model,
  };
}

function choicesOf(track: Track, leftMs: number): Choice[] {
  const { runs } = track;
  return (runs.isClosed ? [] : track.wants())
    .flatMap((want, index) => {
      const job = jobFor(want, runs);
      const progress = (runs.started.after + Math.min(want.before, runs.started.before)) / (want.after + want.before);
      // Near the end only short runs still fit, so the long measurements come first.
      // Without a limit, a long run that starts last would go on beside an idle host.
      const isLongFirst = want.priority === 'measurement' || (leftMs === Infinity && want.priority === 'first');
      const isNew = want.priority === 'first' && runs.started.after === 0;
      const planned = isLongFirst ? (isNew ? -Infinity : -runs.expectedMs()) : progress;
      // A finding of one scenario must not take all the time from those of the others.
      const urgency = want.p === undefined ? planned : Math.max(want.p, 1e-4) * (runs.started.before + 1) ** 2;
      const rank = rankOf(want.priority, runs.expectedMs(), leftMs);
      return job ? { track, want, job, order: [rank, urgency, -runs.expectedMs(), index] } : [];
    })
    .sort((a, b) => (a.order[0] ?? 0) - (b.order[0] ?? 0))
    .slice(0, 1);
}

const byOrder = (a: Choice, b: Choice): number =>
  a.order.map((value, index) => value - (b.order[index] ?? 0)).find(Boolean) ?? 0;

/** Resolves once no run is under way, and none is wanted that there is time for. */
export async function spend(
  tracks: readonly Track[],
  { clock, deadline, signal, cutOff, onWait, expectsTrack }: BudgetOptions,
): Promise<Spent> {
  const startMs = clock.now();
  let [endedBy, isCutOff]: [Spent['endedBy'], boolean] = ['nothing', false];
  const served = new Map<Track, Want>();
  for (;;) {
    const leftMs = (deadline?.() ?? Infinity) - clock.now();
    const hasFailed = deadline !== undefined && tracks.some((track) => track.hasFailed());
    const wanted = signal?.aborted || isCutOff ? [] : tracks.flatMap((track) => choicesOf(track, leftMs));
    const useful = wanted.filter(({ order: [priority = 0] }) => !hasFailed || priority <= AFTER_FAILURE);
    const fits = ({ track: { runs } }: Choice): boolean => leftMs > (runs.started.after === 0 ? 0 : runs.expectedMs());
    const [next] = useful.filter(fits).sort(byOrder);
    if (next?.track.runs.hasRoom(next.job)) {
      next.track.runs.start(next.job);
      served.set(next.track, next.want);
      continue;
    }
    if (next === undefined && tracks.every(({ runs }) => !runs.isBusy) && !expectsTrack?.()) {
      endedBy = useful.length < wanted.length ? 'failure' : wanted.length > 0 || isCutOff ? 'time' : endedBy;
      break;
    }
    if (leftMs <= 0 && !isCutOff) cutOff();
    isCutOff ||= leftMs <= 0;
    onWait?.(served);
    await clock.nextEvent();
  }
  const msOf = (count: (track: Track) => number): number[] =>
    tracks.map((track) => count(track) * track.runs.expectedMs());
  const usedMs = sumOf(msOf(({ runs: { started } }) => started.before + started.after));
  const longestMs = Math.max(0, ...msOf((track) => Math.sign(track.missingRuns())));
  const growth = 1 + sumOf(msOf((track) => track.missingRuns())) / Math.max(1, usedMs);
  return { endedBy, neededMs: growth * (clock.now() - startMs) + longestMs };
}
