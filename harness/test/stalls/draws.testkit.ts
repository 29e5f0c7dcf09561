/**
 * hearsay under its own nemesis: seeded draws of a subject, a plan, and one to three stalls. Each command first runs
 * without stalls. That run gives the time of the last read, and SLOs that the subject meets.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { split } from '../../../util/rng.ts';
import { mutantScript } from '../e2e/mutant-protocol.testkit.ts';
import { type PlannedStall, type StalledRun, stalledRun } from './stalled-run.testkit.ts';

const ADAPTER = fileURLToPath(new URL('../adoption/adapter.mjs', import.meta.url));
const SERVICE = `--system ${ADAPTER} --cluster netns --workload register`;

/** A third of the draws are of each kind of subject. */
const CORRECT = [
  ['swim', 'cassandra', 'anti-entropy', 'rumor', 'bracha'].map((name) => `--protocol ${name}`),
  ['--system serf --cluster netns --profile quick'],
  [SERVICE],
];
const FAULTS = ['--loss 0.05', '--kill n2', '--partition'];

/** Each with a fault that exposes it. Most miss a bound, which is what a stall could excuse. */
const BUGS = [
  '--protocol swimNeverRefutes --partition',
  '--protocol swimNeverDetects --kill n2',
  '--protocol swimDetectsLate --kill n2',
  '--protocol swimForgetsDead --partition',
  '--protocol cassandraNeverConvicts --kill n2',
  '--protocol antiEntropyDropsKey',
  '--protocol rumorDeliversTwice',
  '--protocol brachaDeliversTwice',
  `${SERVICE} --set service.flaw=drop`,
  `${SERVICE} --set service.flaw=garble`,
];

const TIMES = [
  'operation_ms.p90',
  'detection_ms.max',
  'merge_ms.max',
  'convergence_ms.max',
  'delivery_ms.p50',
  'write_all_ms.p50',
  'write_outage_ms',
];
const [MIN_STALL_MS, MAX_STALL_MS] = [200, 6000];

export interface Draw extends StalledRun {
  readonly command: string;
  readonly stalls: readonly PlannedStall[];
  /** The same command without stalls. */
  readonly control: StalledRun;
}

export class StallDraws {
  readonly #cli: string;
  readonly #directory: string;
  readonly #controls = new Map<string, Promise<StalledRun>>();

  constructor(cli: string, directory: string) {
    this.#cli = cli;
    this.#directory = directory;
  }

  correct(seed: string): Promise<Draw> {
    const random = split(seed, 'correct');
    const pick = <T>(items: readonly T[]): T => items[random.int(items.length)] as T;
    return this.#draw(seed, `${pick(pick(CORRECT))} ${pick(FAULTS)}`, true);
  }

  bug(seed: string): Promise<Draw> {
    return this.#draw(seed, BUGS[split(seed, 'bug').int(BUGS.length)] as string, false);
  }

  async #draw(seed: string, command: string, hasSlos: boolean): Promise<Draw> {
    const words = await Promise.all(command.split(' ').map((word) => this.#withMutant(word)));
    // Only a run of the default length extends a crash until its detection is overdue.
    const time = !hasSlos && words.includes('--kill') ? [] : ['--time', '10s'];
    const flags = [...words, ...time, '--members', '4', '--seed', '1'];
    const options = { cli: this.#cli, directory: this.#directory, flags };
    const control = await this.#controls.getOrInsertComputed(command, () => stalledRun(options));
    if (control.verdict === undefined) throw new Error(`${command} failed: ${control.output}`);
    const random = split(seed, 'stalls');
    const stalls = Array.from({ length: 1 + random.int(3) }, () => ({
      atMs: random.int(lastReadMs(control.out)),
      forMs: MIN_STALL_MS + random.int(MAX_STALL_MS - MIN_STALL_MS + 1),
      member: random.int(2) === 0 ? undefined : random.next(),
    }));
    const slo = join(control.out, '..', 'slo.yaml');
    if (hasSlos) writeFileSync(slo, slosMetBy(control.verdict));
    const run = await stalledRun({ ...options, flags: hasSlos ? [...flags, '--slo', slo] : flags, stalls });
    return { ...run, command: command.replace(ADAPTER, 'adapter.mjs'), stalls, control };
  }

  /** Replaces the name of a mutant by the path of its module. */
  async #withMutant(word: string): Promise<string> {
    if (!/^[a-z]+[A-Z]\w+$/.test(word)) return word;
    const path = join(this.#directory, `${word}.mjs`);
    const text = `${await mutantScript(word)}export default { ...Object.values(mutant)[0], name: 'seeded' };`;
    if (!existsSync(path)) writeFileSync(path, text);
    return path;
  }
}

function lastReadMs(out: string): number {
  const lines = readFileSync(join(out, 'history.jsonl'), 'utf8').trim().split('\n');
  const final = JSON.parse(lines.findLast((line) => line.includes('"phase":"final"')) ?? '') as HistoryLine;
  return 'time' in final ? Math.ceil(final.time / 1e6) : 0;
}

/** Times vary from run to run, so their thresholds leave room, but far less than a stall takes. */
function slosMetBy(verdict: RunVerdict): string {
  const times = TIMES.flatMap((name) => {
    const high = readMetric(verdict, name)?.high ?? Infinity;
    return high === Infinity ? [] : `${name}: "< ${Math.ceil(2 * high + 500)}ms"`;
  });
  const counts = ['false_deaths_per_member_hour', 'failed_share'].filter((name) => verdict.metrics[name] === 0);
  return [...times, ...counts.map((name) => `${name}: "<= 0"`)].join('\n');
}
