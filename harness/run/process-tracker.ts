/** Records the lifecycle of a real system's processes, and the errors of the adapter's calls. Times are in ns. */
import type { ProcessReport } from '../../domain/model/cluster.ts';
import type { HistorySink, ProcessLine, ProcessState } from '../../domain/model/history.ts';
import { quoteOutput } from '../../util/mask.ts';

/** Further errors of a process are only counted. */
const MAX_DISTINCT_ERRORS = 20;
const OTHER_ERRORS = 'other errors';

interface FoldedError {
  readonly call: string;
  readonly error: string;
  readonly since: number;
  count: number;
}

interface Process {
  readonly life: number;
  /** Undefined while it responds. */
  silentSince: number | undefined;
  isUp: boolean;
  /** Those that are not recorded yet. */
  readonly errors: Map<string, FoldedError>;
  state?: ProcessState;
}

type Event = ProcessLine extends infer Line ? (Line extends unknown ? Omit<Line, keyof LineHead> : never) : never;
type LineHead = Pick<ProcessLine, 'type' | 'time' | 'member' | 'life'>;

export class ProcessTracker {
  readonly #record: HistorySink;
  readonly #now: () => number;
  readonly #processes = new Map<string, Process>();

  constructor(record: HistorySink, now: () => number) {
    this.#record = record;
    this.#now = now;
  }

  started(member: string, life: number): void {
    const time = this.#now();
    this.#processes.set(member, { life, silentSince: time, isUp: false, errors: new Map() });
    this.#write(member, { event: 'start' }, time);
  }

  /** Call before the member line is recorded, with its time. */
  up(member: string, time = this.#now()): void {
    this.#flush(member, time);
    Object.assign(this.#processes.get(member) ?? {}, { silentSince: undefined, isUp: true });
  }

  /** Call before the member line is recorded, with its time. */
  exited(member: string, isExpected: boolean, time = this.#now()): void {
    const { state, silentSince } = this.#processes.get(member) ?? {};
    this.#flush(member, time);
    if (state !== undefined && (!isExpected || silentSince !== undefined))
      this.#write(member, { event: 'state', log: state.log, ports: state.ports }, time);
    this.#processes.delete(member);
  }

  report(member: string, report: ProcessReport): void {
    const process = this.#processes.get(member);
    if (process === undefined) return;
    if (report.type === 'state') process.state = report;
    else if (report.type === 'error') this.#fold(process, report.call, quoteOutput(report.error));
    else if (process.isUp && report.isResponding !== (process.silentSince === undefined)) {
      if (report.isResponding) this.#flush(member);
      const since = Math.max(0, this.#now() - Math.round(report.forMs * 1e6));
      process.silentSince = report.isResponding ? undefined : since;
      this.#write(member, report.isResponding ? { event: 'responsive' } : { event: 'unresponsive', since });
    }
  }

  /** Returns since when the member's process has not responded. Undefined if it does, or if there is none. */
  silentSince(member: string): number | undefined {
    return this.#processes.get(member)?.silentSince;
  }

  /** Records what is left of the processes that outlive the run. */
  end(): void {
    for (const member of this.#processes.keys()) this.exited(member, true);
  }

  #fold({ errors }: Process, call: string, text: string): void {
    const keyOf = (error: string): string => `${call} ${error.replace(/\d+/g, '0')}`;
    const error = errors.has(keyOf(text)) || errors.size < MAX_DISTINCT_ERRORS ? text : OTHER_ERRORS;
    const folded = errors.getOrInsertComputed(keyOf(error), () => ({ call, error, since: this.#now(), count: 0 }));
    folded.count++;
  }

  #flush(member: string, time = this.#now()): void {
    const errors = this.#processes.get(member)?.errors;
    for (const folded of errors?.values() ?? []) this.#write(member, { event: 'error', ...folded }, time);
    errors?.clear();
  }

  #write(member: string, event: Event, time = this.#now()): void {
    const life = this.#processes.get(member)?.life;
    if (life !== undefined) this.#record({ type: 'process', time, member, life, ...event });
  }
}
