/** Test support: the services and changes on which the error rates of whole gates are measured. */
import { readFileSync } from 'node:fs';
import { randomWord } from '../../../domain/facts/logs/logs.testkit.ts';
import { RECOVERY_METRICS, type Recovery } from '../../../domain/model/results/recoveries.ts';
import { COMPARED_METRICS } from '../../../domain/slo/compare.ts';
import { split } from '../../../util/rng.ts';
import { sumOf } from '../../../util/statistics.ts';
import { type MadeUpRun, planFile, type Service, simulateGate } from './simulated-gate.testkit.ts';

/** A recovery is its shape and the times of `RECOVERY_METRICS`. A negative time had not ended by then. */
type Times = readonly (number | null | undefined)[];
/** By scenario: the bandwidth and the recoveries of each valid cluster in one gate of Debian's Serf against itself. */
const SERF: Record<string, [number, Times[]][]> = JSON.parse(
  readFileSync('harness/gates/budget/serf-times.json.txt', 'utf8'),
);

const REPETITIONS: Readonly<Record<string, number>> = {
  ...{ steady: 0, partition: 5, crash: 6, bridge: 3, connections: 3, 'host-failure': 3 },
  ...{ 'second-fault': 4, 'clock-skew': 4, 'rolling-restart': 4, 'join-leave': 4 },
};

/** The scenarios that `init` writes. */
export function standardFile(slo = '< 62s in 95% of recoveries', top = 'timeLimit: 10m'): string {
  const steps = (name: string, fault: string) =>
    `steps: [{ repeat: ${REPETITIONS[name]}, steps: [{ ${fault}: one, for: 1s }, check] }]`;
  const own: Record<string, string> = {
    steady: 'time: 20s, runs: 6, slo: { bytes_per_member_second: "< 100 kB/s in 2 of 3 runs" }',
    partition: `${steps('partition', 'partition')}, slo: { convergence_ms: "${slo}" }`,
    crash: `${steps('crash', 'kill')}, slo: { detection_ms: "< 100s in 90% of recoveries" }`,
  };
  const scenarios = Object.keys(REPETITIONS).map((name) => `  ${name}: { ${own[name] ?? steps(name, 'partition')} }`);
  return `${top}\nacceptOldFailures: true\nscenarios:\n${scenarios.join('\n')}\n`;
}

const OTHER_METRICS = COMPARED_METRICS.filter(({ name, least }) => least >= 0.1 && !name.includes('.'));
const [START_MS, FAULT_MS, VIOLATION_MS] = [15_000, 2000, 60_000];

export function createServices(seed: string) {
  const random = split(seed, 'gates');
  const pick = <T>(all: readonly T[]): T => all[random.int(all.length)] as T;
  const noise = (sigma: number): number =>
    Math.exp(sigma * Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next()));
  /** Six kinds of warning and error follow 1% to all of the faults, and other metrics have a σ of 0.03 to 0.4. */
  function runOf(scenario: string, bandwidth: number, all: readonly Times[]): MadeUpRun {
    const recoveries = all.map(([shape, ...times], atMs): Recovery => {
      const entries = RECOVERY_METRICS.map((metric, index) => [metric, times[index]] as const);
      const bounds = entries.flatMap(([metric, ms]) => (ms == null ? [] : [[metric, ms < 0 ? [-ms, null] : [ms, ms]]]));
      return { atMs, shape: `shape ${shape}`, victims: [], times: Object.fromEntries(bounds) };
    });
    const others = OTHER_METRICS.map(({ name, least }, at) => [
      name,
      100 * least * noise(0.03 + (0.37 * at) / OTHER_METRICS.length),
    ]);
    const messages = [0, 1, 2, 3, 4, 5].flatMap((kind) => {
      const chance = 0.01 ** (((kind + scenario.length) % 6) / 5);
      const after = [...all.keys()].filter(() => random.next() < chance);
      const level = kind % 2 ? ('error' as const) : ('warning' as const);
      return after.length === 0
        ? []
        : { level, template: randomWord(kind), count: after.length, members: ['n1'], quote: [], recoveries: after };
    });
    const lengthOf = ([, , recovery, crash, partition]: Times) =>
      FAULT_MS + sumOf([recovery, crash ?? partition].map((ms) => Math.abs(ms ?? 0)));
    const ms = START_MS + (all.length === 0 ? START_MS : sumOf(all.map(lengthOf)));
    return { ms, recoveries, messages, metrics: { ...Object.fromEntries(others), bytes_per_member_second: bandwidth } };
  }
  /** Draws a recorded cluster, and each recovery from those of its shape there. */
  const serf: Service = (scenario) => {
    const [bandwidth, all] = pick(SERF[scenario] ?? []);
    const times = all.slice(0, REPETITIONS[scenario]).map(([shape]) => pick(all.filter(([other]) => other === shape)));
    return runOf(scenario, bandwidth, times);
  };
  /** `start` starts a cluster, and returns a function that draws a time of convergence. */
  const madeUp =
    (start: () => () => number): Service =>
    (scenario) => {
      const draw = scenario === 'partition' ? start() : () => 300 * noise(0.2);
      const times = Array.from({ length: REPETITIONS[scenario] ?? 0 }, (_, turn): Times => {
        const [ms, detected] = [draw(), 1500 * noise(0.15)];
        return [turn, ms, ms, scenario === 'crash' ? detected : null, scenario === 'partition' ? detected : null];
      });
      return runOf(scenario, 5000 * noise(0.05), times);
    };
  const logNormal = (sigma: number, tau: number) =>
    madeUp(() =>
      (
        (own) => () =>
          own * noise(sigma)
      )(1000 * noise(tau)),
    );
  /** Gossip repairs most recoveries. The others wait for a periodic sync. */
  const bimodal = (fraction: number, syncMs: number) =>
    madeUp(
      () => () =>
        (random.next() < fraction ? syncMs * (0.5 + random.next() / 2) : 300 * noise(0.2)) + 100 * random.next(),
    );
  /** In `starts` of the clusters, `fraction` of the recoveries take 4 s instead of 0.3 s. */
  const rarelySlow = (starts: number, fraction: number) =>
    madeUp(() =>
      (
        (own) => () =>
          (random.next() < own ? 4000 : 300) * noise(0.1)
      )(random.next() < starts ? fraction : 0),
    );
  const pair =
    (before: Service, after: Service): Service =>
    (scenario, side, plan) =>
      (side === 'before' ? before : after)(scenario, side, plan);
  /** `factors` starts a cluster, and returns a function that gives each recovery's factor. */
  const slower = (service: Service, where: string, metrics: readonly string[], factors: () => () => number): Service =>
    pair(service, (scenario, side, plan) => {
      const [run, next] = [service(scenario, side, plan), factors()];
      if (scenario !== where) return run;
      let addedMs = 0;
      const recoveries = (run.recoveries ?? []).map((recovery) => {
        const factor = next();
        const scaled = Object.entries(recovery.times).map(([metric, bounds]) => [
          metric,
          bounds?.map((ms) => ms && (metrics.includes(metric) ? factor * ms : ms)),
        ]);
        addedMs += (factor - 1) * (recovery.times[metrics.at(-1) as 'recovery_ms']?.[0] ?? 0);
        return { ...recovery, times: Object.fromEntries(scaled) };
      });
      const scaled = Object.entries(run.metrics ?? {}).map(([name, value]) => [
        name,
        metrics.includes(name) ? next() * value : value,
      ]);
      return { ...run, ms: run.ms + addedMs, recoveries, metrics: Object.fromEntries(scaled) };
    });
  const violating =
    (service: Service, rateOf: (scenario: string, side: string) => number): Service =>
    (scenario, side, plan) => {
      const run = service(scenario, side, plan);
      return random.next() < rateOf(scenario, side)
        ? { ...run, ms: run.ms + VIOLATION_MS, violated: ['convergence'] }
        : run;
    };
  return { random, serf, logNormal, bimodal, rarelySlow, pair, slower, violating };
}

export interface GateCase {
  readonly title: string;
  readonly service: Service;
  readonly slo?: string;
  /** The true ratio of the typical value of each primary metric that has changed, or NaN if it is not known. */
  readonly ratios?: Readonly<Record<string, number>>;
  /** The true fraction of the recoveries that meet the SLO. */
  readonly fraction?: number;
}

const CONVERGENCE = ['convergence_ms', 'recovery_ms'];

export function gateCases(seed: string): GateCase[] {
  const { random, serf, logNormal, bimodal, rarelySlow, pair, slower, violating } = createServices(seed);
  const [unknown, slo] = [{ convergence_ms: Number.NaN }, '< 2s in 95% of recoveries'];
  const ofBoth = Object.entries({ Serf: serf, 'made up': logNormal(0.5, 0.15) }).flatMap(([name, service]) => {
    const doubled = (where: string, metrics: string[]) => ({
      title: `${metrics[0]} doubles, ${name}`,
      service: slower(service, where, metrics, () => () => 2),
      ratios: { [metrics[0] as string]: 2 },
    });
    const tenfold = (title: string, factors: () => () => number) => ({
      title: `${title} is ten times slower, ${name}`,
      service: slower(service, 'partition', CONVERGENCE, factors),
      ratios: unknown,
    });
    return [
      ...[0, 0.002, 0.01, 0.03].map((rate) => ({
        title: `no change, violation in ${100 * rate}%, ${name}`,
        service: violating(service, () => rate),
      })),
      doubled('partition', CONVERGENCE),
      doubled('crash', ['detection_ms']),
      doubled('steady', ['bytes_per_member_second']),
      tenfold('one recovery in eight', () => () => (random.next() < 1 / 8 ? 10 : 1)),
      tenfold('one start in five', () =>
        (
          (factor) => () =>
            factor
        )(random.next() < 0.2 ? 10 : 1),
      ),
      ...[1, 0.3].flatMap((rate) =>
        ['partition', 'connections'].map((where) => ({
          title: `new violation in ${100 * rate}% of ${where}, ${name}`,
          service: violating(service, (scenario, side) => (scenario === where && side === 'after' ? rate : 0)),
        })),
      ),
    ];
  });
  return [
    ...ofBoth,
    { title: 'no change, 30% wait for a sync', service: bimodal(0.3, 3000) },
    { title: 'mean doubles, the sync triples', service: pair(bimodal(0.3, 3000), bimodal(0.3, 9000)), ratios: unknown },
    {
      title: 'mean doubles, 35% wait instead of 15%',
      service: pair(bimodal(0.15, 10_000), bimodal(0.35, 10_000)),
      ratios: unknown,
    },
    { title: 'SLO of 95%, service at 99%', service: rarelySlow(1, 0.01), slo, fraction: 0.99 },
    {
      title: 'SLO of 95%, service at 99%, 1 start in 10 misses 10%',
      service: rarelySlow(0.1, 0.1),
      slo,
      fraction: 0.99,
    },
    {
      title: 'SLO of 95%, service at 90%, 1 start in 10 always misses',
      service: rarelySlow(0.1, 1),
      slo,
      fraction: 0.9,
    },
    { title: 'SLO of 95%, service at 80%', service: rarelySlow(1, 0.2), slo, fraction: 0.8 },
    {
      title: 'SLO of 95%, service at 80%, 1 start in 5 always misses',
      service: rarelySlow(0.2, 1),
      slo,
      fraction: 0.8,
    },
  ];
}

/** Counts the results of so many gates. */
export async function gateRates({ service, slo, ratios = {}, fraction = 1 }: GateCase, gates: number) {
  const file = await planFile(standardFile(slo));
  const rates = { passed: 0, flaky: 0, failed: 0, unknown: 0, falseBounds: 0, minutes: 0, reasons: [] as string[] };
  for (let gate = 0; gate < gates; gate++) {
    const { exitCode, isFlaky, ms, results } = await simulateGate(file, service);
    rates[exitCode === 0 ? 'passed' : exitCode === 2 ? 'unknown' : 'failed']++;
    rates.flaky += Number(exitCode === 0 && isFlaky);
    rates.minutes += ms / 60_000 / gates;
    const primary = results.flatMap(({ comparison }) => comparison?.primary ?? []).filter(({ isOwn }) => isOwn);
    const shown = results.flatMap(({ name, summary }) => (name === 'partition' ? (summary.slos ?? []) : []));
    rates.falseBounds += Number(
      primary.some(({ metric, atMost = Infinity }) => atMost < (ratios[metric] ?? 1)) ||
        shown.some(({ recoveries }) => (recoveries?.atLeast ?? 0) > fraction),
    );
    for (const { name, exitCode, comparison, summary, oldRuns } of results.filter((each) => each.exitCode !== 0)) {
      const worse = comparison?.rows.filter(({ change }) => change === 'worse').map(({ figure }) => figure.doc);
      rates.reasons.push(
        `${name}, exit code ${exitCode}, ${oldRuns} and ${summary.runs.length} runs: ${worse} ${comparison?.missing ?? ''} ${summary.gate?.shortfall ?? ''}`,
      );
    }
  }
  return rates;
}
