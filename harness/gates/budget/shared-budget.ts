/** The host and the time that the scenarios of one command share. */
import { Host } from '../runner/host.ts';
import { Wakeup } from '../runner/wakeup.ts';
import { type Spent, spend } from './budget.ts';
import { type GateStatus, gateStatus } from './gate-status.ts';
import { SharedEvidence } from './shared-evidence.ts';
import type { Track, Want } from './track.ts';

export interface TimeLimit {
  readonly ms: number;
  /** A value of `performance.now()`. */
  readonly startMs: number;
}

/** What stays for stopping the clusters and writing the results: in all, for each scenario, and for each page with charts. */
const RESERVE_MS = { all: 6000, scenario: 1500, page: 1000 };
const MAX_RESERVE = 0.2;

/** Returns a value of `--time-limit` that is at least as long. */
export const timeLimitText = (ms: number): string =>
  ms <= 90_000
    ? `${10 * Math.ceil(ms / 10_000)}s`
    : `${ms <= 600_000 ? Math.ceil(ms / 60_000) : 5 * Math.ceil(ms / 300_000)}m`;

export class SharedBudget {
  readonly host = new Host();
  readonly wakeup = new Wakeup();
  readonly limit: TimeLimit | undefined;
  readonly evidence = new SharedEvidence();
  readonly #cutOff = new AbortController();
  readonly #scenarioOf = new Map<Track, string>();
  readonly #tracks: Track[] = [];
  readonly #absent: Set<string>;
  readonly #spent: Promise<Spent>;
  #begin = (): void => undefined;

  /** No run starts until each of the scenarios has joined or left. */
  constructor(
    scenarios: readonly string[],
    signal: AbortSignal,
    limit?: TimeLimit,
    onStatus?: (status: GateStatus) => void,
  ) {
    this.#absent = new Set(scenarios);
    this.limit = limit;
    const reserveMs = () =>
      RESERVE_MS.all + RESERVE_MS.scenario * scenarios.length + RESERVE_MS.page * this.host.unreported;
    const deadline = limit && (() => limit.startMs + limit.ms - Math.min(MAX_RESERVE * limit.ms, reserveMs()));
    const clock = { now: () => performance.now(), nextEvent: () => this.wakeup.next() };
    const startMs = limit?.startMs ?? clock.now();
    const onWait = (served: ReadonlyMap<Track, Want>): void =>
      onStatus?.(gateStatus(this.#scenarioOf, served, clock.now() - startMs, limit?.ms));
    const cutOff = (): void => this.#cutOff.abort();
    this.#spent = new Promise<void>((resolve) => {
      this.#begin = resolve;
    }).then(() =>
      spend(this.#tracks, { clock, deadline, signal, cutOff, onWait, expectsTrack: () => this.#absent.size > 0 }),
    );
  }

  /** Aborted at the time limit. */
  get cutOff(): AbortSignal {
    return this.#cutOff.signal;
  }

  /** Resolves when the runs of all scenarios have ended, to why a track that is undecided got no more of them. */
  async join(scenario: string, tracks: readonly Track[]): Promise<string | undefined> {
    for (const track of tracks) this.#scenarioOf.set(track, scenario);
    this.#tracks.push(...tracks);
    this.leave(scenario);
    const { endedBy, neededMs } = await this.#spent;
    if (endedBy !== 'time' || this.limit === undefined)
      return endedBy === 'failure' ? 'the test ended early, because it had failed' : undefined;
    const needed = timeLimitText(Math.max(1.25 * this.limit.ms, neededMs / (1 - MAX_RESERVE)));
    return `the time limit ended first; try --time-limit ${needed}`;
  }

  /** Keeps the budget open until a further scenario has joined or left. Call it while a run is under way. */
  expect(scenario: string): void {
    this.#absent.add(scenario);
  }

  leave(scenario: string): void {
    this.#absent.delete(scenario);
    if (this.#absent.size === 0) this.#begin();
  }
}
