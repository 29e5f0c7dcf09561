/** What each process of a member used over time. A long run takes no more memory than one of ten minutes. */
import type { Usage, UsageLine } from '../model/history.ts';

export const USAGE_FIELDS = ['cpuMs', 'memoryBytes', 'openFiles', 'diskBytes'] as const satisfies (keyof Usage)[];
export type UsageField = (typeof USAGE_FIELDS)[number];

export const MAX_POINTS = 600;

/** One sample or, in a long run, the lowest and the highest of a few. `time` is that of the last, in ns. */
export interface UsagePoint {
  readonly time: number;
  readonly low: number;
  readonly high: number;
}

/** The CPU time that a process used between two samples. */
export interface CpuSpan {
  readonly since: number;
  readonly time: number;
  readonly cpuMs: number;
}

/** One resource of one process. */
export class UsageSeries {
  readonly member: string;
  readonly life: number;
  readonly boot: number;
  #bins = new Map<number, UsagePoint>();
  #widthNs = 1;

  constructor({ member, life, boot }: UsageLine) {
    this.member = member;
    this.life = life;
    this.boot = boot;
  }

  add(point: UsagePoint): void {
    const bin = Math.floor(point.time / this.#widthNs);
    const { time, low, high } = this.#bins.get(bin) ?? point;
    this.#bins.set(bin, {
      time: Math.max(time, point.time),
      low: Math.min(low, point.low),
      high: Math.max(high, point.high),
    });
    if (this.#bins.size <= MAX_POINTS) return;
    const points = this.#bins.values();
    this.#bins = new Map();
    this.#widthNs *= 2;
    for (const each of points) this.add(each);
  }

  /** In time order. */
  get points(): UsagePoint[] {
    return [...this.#bins.values()].sort((a, b) => a.time - b.time);
  }

  /** For `cpuMs`. A reading that missed a process is too low, and the next must not count that time again. */
  get cpuSpans(): CpuSpan[] {
    const [first, ...others] = this.points;
    let { time: since = 0, high: used = 0 } = first ?? {};
    return others.map(({ time, high }) => {
      const span = { since, time, cpuMs: Math.max(0, high - used) };
      [since, used] = [time, used + span.cpuMs];
      return span;
    });
  }
}

export class UsageLog {
  /** Whether what processes share was counted once. Older histories counted it in each of them. */
  countsOnce = false;
  /** The members whose CPU time is incomplete. */
  readonly missingCpu = new Set<string>();
  readonly #series = new Map<UsageField, Map<string, UsageSeries>>();

  add(line: UsageLine): void {
    this.countsOnce ||= line.processes !== undefined;
    if (line.missesCpu) this.missingCpu.add(line.member);
    const process = `${line.life} ${line.boot} ${line.member}`;
    for (const field of USAGE_FIELDS) {
      const value = line[field];
      if (value === undefined) continue;
      const byProcess = this.#series.getOrInsertComputed(field, () => new Map<string, UsageSeries>());
      byProcess
        .getOrInsertComputed(process, () => new UsageSeries(line))
        .add({ time: line.time, low: value, high: value });
    }
  }

  /** Returns a series for each process. It is empty if the resource was not measured. */
  of(field: UsageField): UsageSeries[] {
    return [...(this.#series.get(field)?.values() ?? [])];
  }
}
