/** Launches the initial members at the pace that their hosts carry, and waits until all are ready. */
import { availableParallelism } from 'node:os';
import { SEEDS } from '../../../domain/model/claims/conditions.ts';
import { describeExitReason, foregroundHint } from '../../../domain/model/recorded/exit-reason.ts';
import { InterruptedError, StartError, UnavailableError } from '../../../util/errors.ts';
import { CpuDemand } from '../usage/cpu-demand.ts';
import type { ReadUsage } from '../usage/usage-reader.ts';
import type { StartFailure } from './member-boot.ts';

export interface RealOptions {
  /** Time allowed without progress, not counting waits for a CPU. The default is far longer than one start. */
  readonly startDeadlineMs?: number | undefined;
  /** The most members that are launched but not ready. The default depends on this machine's cores. */
  readonly startConcurrency?: number | undefined;
  /** After the seeds, the cluster doubles whenever its members have joined. This is called at the first such wave. */
  readonly onWave?: (() => void) | undefined;
}

export interface StartingMember {
  readonly readiness: Promise<StartFailure | undefined>;
  readonly readUsage: ReadUsage;
  /** Has a real system's driver fail the start, with the member and the reason that it sees. */
  timeOut(afterMs: number): void;
}

interface StartOptions extends RealOptions {
  readonly isSystem: boolean;
  /** `onProgress` takes the number of members that this one lists as alive. */
  launch(member: string, onProgress: (alive: number) => void): StartingMember;
  readonly onResponse?: (() => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface Launched extends StartingMember {
  readonly name: string;
  readonly cpu: CpuDemand;
  isReady: boolean;
  holdsUp: boolean;
  /** The most members that it has listed as alive. */
  alive: number;
}

/** Members ran, but did not form a cluster. */
export class NotFormedError extends StartError {}

const STARTS_PER_CORE = 3;
const START_DEADLINE_MS = 30_000;
const MIN_WAVE_SECONDS = 20;
const TICK_MS = 250;
/** Members that hold up no launch are sampled less often. */
const TICKS_PER_SAMPLE = 4;
/** Waits for a CPU extend the deadline by at most this factor. */
const MAX_SLOWDOWN = 10;
/** After this share of the deadline, busy members no longer hold up the others, for which they may be spinning. */
const HOLD_SHARE = 0.2;
const DRIVER_GRACE_MS = 20_000;

export function startMembers(names: readonly string[], options: StartOptions): Promise<void> {
  const { startConcurrency = STARTS_PER_CORE * availableParallelism() } = options;
  let { startDeadlineMs = START_DEADLINE_MS } = options;
  const startedAt = performance.now();
  const launched: Launched[] = [];
  const unready = () => launched.filter(({ isReady }) => !isReady);
  /** Since the last progress. A stall of this process counts as one tick. */
  let ticks = 0;
  let timer: NodeJS.Timeout | undefined;
  let hasEnded = false;
  let hasTimedOut = false;
  const onProgress = (): void => {
    ticks = 0;
    hasTimedOut = false;
    for (const { cpu } of launched) cpu.resetWait();
  };
  const silent = new Set(names);
  const onResponse = (name: string): void => {
    onProgress();
    if (silent.delete(name)) options.onResponse?.();
  };
  // The hosts may be remote or shared, so their capacity is what the members get. The surplus finds unused cores.
  const hasRoom = (): boolean => {
    const busy = unready().filter(({ cpu, holdsUp }) => holdsUp && cpu.isBusy);
    const cores = busy.reduce((sum, { cpu }) => sum + cpu.cores, 0);
    return unready().length < startConcurrency && busy.length < Math.max(2, 1.4 * cores);
  };
  let waveEnd = options.onWave === undefined ? names.length : 1;
  // Gossip may miss a member until the next full-state sync. Only the last wave waits for that.
  const hasJoined = ({ isReady, alive }: Launched): boolean => isReady || (waveEnd > SEEDS && 2 * alive > waveEnd);
  const isDue = (): boolean => {
    if (launched.length < waveEnd) return true;
    if (!launched.every(hasJoined)) return false;
    if (waveEnd === SEEDS) {
      options.onWave?.();
      // A wave is not worth much more waiting than a start one by one would take.
      const oneByOneSeconds = ((performance.now() - startedAt) / SEEDS / 1000) * names.length;
      startDeadlineMs = Math.min(startDeadlineMs, 1000 * Math.max(MIN_WAVE_SECONDS, Math.ceil(2 * oneByOneSeconds)));
    }
    waveEnd = waveEnd < SEEDS ? waveEnd + 1 : 2 * waveEnd;
    return true;
  };
  return new Promise<void>((resolve, reject) => {
    const fail = (error: unknown): void => {
      hasEnded = true;
      reject(error);
    };
    const launchMore = async (): Promise<void> => {
      for (const name of names.slice(launched.length)) {
        if (hasEnded || !isDue() || !hasRoom()) return;
        const started = options.launch(name, (alive) => {
          member.alive = alive;
          onResponse(name);
        });
        const holdsUp = options.isSystem && startConcurrency > 1;
        const cpu = new CpuDemand(started.readUsage);
        const member: Launched = { ...started, name, cpu, isReady: false, holdsUp, alive: 0 };
        launched.push(member);
        onProgress();
        void started.readiness.then((failure) => {
          if (failure !== undefined) return fail(startError(name, failure));
          member.isReady = true;
          member.holdsUp = false;
          onResponse(name);
          launchMore().catch(fail);
        });
      }
      if (unready().length === 0) resolve();
    };
    timer = setInterval(() => {
      if (options.signal?.aborted) return fail(new InterruptedError());
      const wallMs = ++ticks * TICK_MS;
      // Ready members count too, because one that joins waits for them.
      const elapsedMs = Math.max(
        wallMs / MAX_SLOWDOWN,
        wallMs - Math.max(0, ...launched.map(({ cpu }) => cpu.waitedMs)),
      );
      for (const member of launched) {
        member.holdsUp &&= elapsedMs < HOLD_SHARE * startDeadlineMs;
        if (member.holdsUp || ticks % TICKS_PER_SAMPLE === 0) void member.cpu.sample();
      }
      const [first] = unready();
      if (first === undefined || elapsedMs < startDeadlineMs) launchMore().catch(fail);
      else if (options.isSystem && elapsedMs < startDeadlineMs + DRIVER_GRACE_MS) {
        if (!hasTimedOut) first.timeOut(startDeadlineMs);
        hasTimedOut = true;
      } else fail(startError(first.name, { reason: `it was not ready within ${startDeadlineMs / 1000} s` }));
    }, TICK_MS);
    launchMore().catch(fail);
  }).finally(() => clearInterval(timer));
}

function startError(name: string, failure: StartFailure): Error {
  const { reason, portInUse, infraError, hasExited, isRunning } = failure;
  if (infraError !== undefined) return infraError;
  if (isRunning) return new NotFormedError(`the members run, but ${reason}`, failure.hint);
  const Failure = hasExited ? StartError : NotFormedError;
  if (portInUse === undefined)
    return new Failure(
      `member ${name} did not start: ${describeExitReason(reason)}`,
      failure.hint ?? foregroundHint(reason),
    );
  const hint = 'choose another base port, or omit it to use free ports';
  return new UnavailableError(`port ${portInUse} for member ${name} is in use`, undefined, hint);
}
