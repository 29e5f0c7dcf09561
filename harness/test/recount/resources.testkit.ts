/** Recounts CPU, and the level, growth and retention of memory, open files and disk space. */
import { byFaultAndPhase } from './bandwidth.testkit.ts';
import { contains, MS, type Run, SECOND, touches, without } from './run.testkit.ts';
import { sum, type Tally, unique } from './tally.testkit.ts';

interface Sample {
  readonly member: string;
  readonly since: number;
  readonly time: number;
  readonly value: number;
}

const HELD = [
  ['memoryBytes', 'memory_bytes', 'memory_growth_bytes_per_second', 8],
  ['openFiles', 'open_files', 'open_files_growth_per_second', 4],
  ['diskBytes', 'disk_bytes', 'disk_growth_bytes_per_second', undefined],
] as const;

/** Returns the samples of each process, in time order. */
function processesOf(run: Run, field: 'cpuMs' | (typeof HELD)[number][0]): Sample[][] {
  const lines = run.lines('usage').toSorted((a, b) => a.time - b.time);
  const idOf = ({ member, life, boot }: (typeof lines)[number]): string => [member, life, boot].join();
  return unique(lines.map(idOf))
    .map((id) =>
      lines.flatMap((line) => {
        const { member, time, [field]: value } = line;
        return idOf(line) === id && value !== undefined ? { member, since: time, time, value } : [];
      }),
    )
    .filter(({ length }) => length > 0);
}

const valuesOf = (samples: readonly Sample[]): number[] => samples.map(({ value }) => value);

function setScoped(run: Run, tally: Tally, name: string, all: Sample[], measure: (samples: Sample[]) => number): void {
  const samples = all.filter(({ time }) => time <= run.loadEnd);
  tally.due.add(name);
  for (const [prefix, group] of [['', samples] as const, ...byFaultAndPhase(run, samples)])
    if (group.length > 0) tally.set(prefix + name, measure(group));
}

function recountCpu(run: Run, tally: Tally): void {
  const spans = processesOf(run, 'cpuMs')
    .flatMap((samples) =>
      samples.slice(1).map((sample, index) => ({
        ...sample,
        since: samples[index]?.time ?? NaN,
        value: Math.max(0, sample.value - Math.max(...valuesOf(samples.slice(0, index + 1)))),
      })),
    )
    .filter(({ member, since, time }) => {
      const boot = run.bootAt(member, since);
      return boot && contains(boot, time) && !run.pausesOf(member).some((pause) => touches(pause, since, time));
    });
  const ms = (all: Sample[]): number => sum(all.map(({ since, time }) => time - since)) / MS;
  const cores = (all: Sample[]): number => sum(valuesOf(all)) / ms(all);
  setScoped(run, tally, 'cpu_cores', spans, cores);
  setScoped(run, tally, 'busiest_cpu_cores', spans, (all) => {
    const members = run.members.map((name) => all.filter(({ member }) => member === name));
    return Math.max(...members.filter((one) => members.every((other) => ms(one) >= ms(other) / 2)).map(cores));
  });
}

function rateOf(samples: readonly Sample[]): number {
  const n = samples.length - 1;
  const floor = (index: number): number => Math.min(...valuesOf(samples.slice(index)));
  const slope = (from: number, to: number): number =>
    (floor(to) - floor(from)) / (((samples[to]?.time ?? NaN) - (samples[from]?.time ?? NaN)) / SECOND);
  const [first, second] = [Math.round(n / 3), Math.round((2 * n) / 3)];
  return Math.min(slope(first, second), slope(second, n));
}

function growthRates(run: Run, processes: readonly Sample[][]): number[] {
  const running = processes.map((samples) =>
    samples
      .filter(({ member, time }) => time <= run.loadEnd && !run.pausesOf(member).some((pause) => contains(pause, time)))
      .map((sample) => {
        const unpaused = without({ from: 0, until: sample.time }, run.pausesOf(sample.member));
        return { ...sample, time: sum(unpaused.map(({ from, until }) => until - from)) };
      }),
  );
  const span = (samples: Sample[]): number => (samples.at(-1)?.time ?? 0) - (samples[0]?.time ?? 0);
  const needed = Math.max(8 * SECOND, ...running.map((samples) => span(samples) / 2));
  return running.filter((samples) => samples.length >= 4 && span(samples) >= needed).map(rateOf);
}

function retainedAmounts(
  { faults }: Run,
  processes: readonly Sample[][],
  samplesBefore: number,
  field: string,
): number[] {
  return (faults.length === 0 ? [] : processes).flatMap((samples) => {
    const before = samples.filter(({ time }) => faults.every(({ from }) => time < from));
    const after = samples.filter(({ time }) => faults.every(({ until }) => time > until));
    if (before.length < samplesBefore || after.length < 4) return [];
    const last = field === 'openFiles' ? after.slice(-4) : after;
    const lowest = Math.min(...valuesOf(last));
    const ns = (last.find(({ value }) => value === lowest)?.time ?? NaN) - (before.at(-1)?.time ?? NaN);
    const growth = (Math.max(rateOf(before), rateOf(after)) * ns) / SECOND;
    return Math.max(0, lowest - Math.max(...valuesOf(before)) - growth);
  });
}

export function recountResources(run: Run, tally: Tally): void {
  recountCpu(run, tally);
  for (const [field, level, growth, samplesBefore] of HELD) {
    const processes = processesOf(run, field);
    setScoped(run, tally, level, processes.flat(), (samples) => Math.max(...valuesOf(samples)));
    const setWorst = (name: string, values: number[]): void => {
      if (processes.length === 0) tally.due.add(name);
      if (values.length > 0) tally.set(name, Math.max(...values));
    };
    setWorst(growth, growthRates(run, processes));
    if (samplesBefore !== undefined)
      setWorst(`retained_${level}`, retainedAmounts(run, processes, samplesBefore, field));
  }
}
