/**
 * The benchmarks and their targets. Checkouts are compared by name, so a benchmark whose work changes needs a new one.
 */

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { YOUNG_GENERATION_MB } from '../../harness/gates/runner/threads.ts';
import { SUITE } from '../../impl/suite.ts';
import { median } from '../../util/statistics.ts';
import { checkingRatio } from './checking.ts';
import { faultLatenessMs } from './fault-lateness.ts';
import { costOfRun, cpuRatio, growth, latencyRatio, sentPerAnswered } from './load.ts';
import { maskingRatio } from './masking.ts';
import {
  checkLongRun,
  GO_SEARCH,
  routerDelay,
  runCommand,
  SEARCH,
  searchCommandMs,
  secondsSince,
  simulate,
  startMembers,
  trialMs,
  withTempDirectory,
} from './measurements.ts';
import { recoveryCpuSeconds, serfGate } from './overhead.ts';
import { faultPlan } from './plans.ts';
import { queueCostUs } from './queue.ts';

export interface PerfBenchmark {
  /** The name that `--only` takes. */
  readonly name: string;
  readonly what: string;
  readonly unit: string;
  /** Target on a 2-core machine. Lower is better for every benchmark. */
  readonly wanted: number;
  /** If set, the benchmark runs in a separate process with these Node flags. */
  readonly nodeFlags?: readonly string[];
  /** It only calls the command line, so it can measure a checkout that lacks it. */
  readonly usesCli?: true;
  /** With `isTiny`, runs a minimal case as a smoke test. `cli` is the path of the `cli.js` to call. */
  measure(isTiny: boolean, cli?: string): Promise<number>;
}

/** Node flags for the young-generation size that search threads use. */
const SEARCH_HEAP_FLAGS = [
  `--min-semi-space-size=${YOUNG_GENERATION_MB / 3}`,
  `--max-semi-space-size=${YOUNG_GENERATION_MB / 3}`,
];

const CLI_TRIALS = 20;
const THREADS = Math.max(2, availableParallelism());

export const BENCHMARKS: readonly PerfBenchmark[] = [
  {
    name: 'command',
    unit: 's',
    wanted: 2,
    what: 'nemesis --cluster sim --partition --loss 0.1, the whole command with its report; median of 5',
    measure: (isTiny) =>
      withTempDirectory(async (directory) => {
        const seconds: number[] = [];
        for (let seed = 1; seed <= (isTiny ? 1 : 5); seed++) {
          const started = performance.now();
          await runCommand(join(directory, String(seed)), '--partition', '--loss', '0.1', '--seed', String(seed));
          seconds.push(secondsSince(started));
        }
        return median(seconds);
      }),
  },
  {
    name: 'sim',
    nodeFlags: SEARCH_HEAP_FLAGS,
    unit: 's',
    wanted: 0.2,
    what: '7 members in sim for 60 virtual s, checked; CPU time, median of 15 warm runs',
    measure: async (isTiny) => (isTiny ? simulate(faultPlan(3, 3000), 1) : simulate(faultPlan(7, 60_000), 15, 5)),
  },
  {
    name: 'sim-100',
    nodeFlags: SEARCH_HEAP_FLAGS,
    unit: 's',
    wanted: 20,
    what: '100 members in sim for 60 virtual s, checked; CPU time, one run',
    measure: async (isTiny) => simulate(isTiny ? faultPlan(5, 3000) : faultPlan(100, 60_000), 1),
  },
  {
    name: 'swim',
    nodeFlags: SEARCH_HEAP_FLAGS,
    unit: 's',
    wanted: 0.011,
    what: 'swim alone, 7 members in sim for 60 virtual s, checked; CPU time, median of 30 warm runs',
    measure: async (isTiny) =>
      isTiny ? simulate(faultPlan(3, 3000, ['swim']), 1) : simulate(faultPlan(7, 60_000, ['swim']), 30, 200),
  },
  {
    name: 'swim-100',
    nodeFlags: SEARCH_HEAP_FLAGS,
    unit: 's',
    wanted: 0.55,
    what: 'swim alone, 100 members in sim for 60 virtual s, checked; CPU time, median of 3 runs',
    measure: async (isTiny) =>
      isTiny ? simulate(faultPlan(5, 3000, ['swim']), 1) : simulate(faultPlan(100, 60_000, ['swim']), 3, 3),
  },
  {
    name: 'explore',
    unit: 'ms/trial',
    wanted: 100,
    what: 'random trials of the suite, 7 members, 20 virtual s; CPU time',
    measure: async (isTiny) => (await trialMs(SUITE, THREADS, isTiny)).cpu,
  },
  {
    name: 'explore-swim',
    unit: 'ms/trial',
    wanted: 20,
    what: 'random trials of swim alone, 7 members, 20 virtual s; CPU time',
    measure: async (isTiny) => (await trialMs(['swim'], THREADS, isTiny)).cpu,
  },
  {
    name: 'explore-go',
    unit: 'times swim',
    wanted: 40,
    what: 'random trials of memberlist, a Go service, 5 members, 20 virtual s; CPU time relative to swim; needs Go',
    async measure(isTiny) {
      const swim = await trialMs(['swim'], 1, isTiny, { ...SEARCH, members: GO_SEARCH.members });
      return (await trialMs(['memberlist'], 1, isTiny, GO_SEARCH)).cpu / swim.cpu;
    },
  },
  ...['memberlist', 'serf-library'].map((protocol) => ({
    name: `explore-${protocol}`,
    usesCli: true as const,
    unit: 'ms/trial',
    wanted: 1000,
    what: `explore --protocol ${protocol}, 3 members, ${CLI_TRIALS} trials with calls; CPU time of the whole command; needs Go`,
    measure: (isTiny: boolean, cli?: string) => searchCommandMs(protocol, isTiny ? 1 : CLI_TRIALS, cli),
  })),
  {
    name: 'threads',
    unit: 'of the time',
    wanted: 1 / (0.9 * THREADS),
    what: `random trials of swim on ${THREADS} threads, relative to one thread`,
    async measure(isTiny) {
      const one = await trialMs(['swim'], 1, isTiny);
      return (await trialMs(['swim'], THREADS, isTiny)).elapsed / one.elapsed;
    },
  },
  {
    name: 'check',
    nodeFlags: [],
    unit: 's',
    wanted: 2,
    what: 'a stored history of 100,000 operations, checked again; CPU time',
    measure: checkLongRun,
  },
  {
    name: 'check-views',
    nodeFlags: SEARCH_HEAP_FLAGS,
    unit: 'times the run',
    wanted: 1,
    what: 'the views of 100 members of swim under a partition and loss, checked; CPU time, relative to simulating them',
    measure: async (isTiny) =>
      checkingRatio(isTiny ? faultPlan(5, 3000, ['swim']) : faultPlan(100, 60_000, ['swim']), 5),
  },
  {
    name: 'check-memory',
    nodeFlags: [],
    unit: 'MB',
    wanted: 400,
    what: 'peak memory of the process that checks it',
    measure: async (isTiny) => {
      await checkLongRun(isTiny);
      return (process.resourceUsage().maxRSS * 1024) / 1e6;
    },
  },
  {
    name: 'masking',
    nodeFlags: [],
    unit: 'times writing',
    wanted: 1,
    what: '50 MB of JSON log lines masked with 50 known secrets; CPU time, relative to formatting those lines',
    measure: maskingRatio,
  },
  {
    name: 'start',
    unit: 's',
    wanted: 10,
    what: '50 members start as processes, until each has answered a read',
    measure: (isTiny) => startMembers(isTiny ? 3 : 50),
  },
  {
    name: 'nodes',
    unit: 'ms',
    wanted: 5,
    what: '25 programs with 100 broadcasts a second and a delay of 100 ms: upper bound of the median latency that the router adds',
    measure: (isTiny) => routerDelay(isTiny ? 3 : 25, isTiny ? 2000 : 15_000),
  },
  {
    name: 'load-faults',
    unit: 'ms',
    wanted: 50,
    what: '5 members in network namespaces, 5 changes of network faults a second for 60 s; p99 of how late they act',
    measure: faultLatenessMs,
  },
  {
    name: 'load-latency',
    unit: 'times a bare client',
    wanted: 3,
    what: 'p99 of dissemination at 2,000 broadcasts a second, among 3 relays in network namespaces',
    measure: latencyRatio,
  },
  {
    name: 'load-cpu',
    unit: 'times a bare client',
    wanted: 2,
    what: 'CPU time for each of those broadcasts, with all checks and the report, less that of a run at 5 a second',
    measure: cpuRatio,
  },
  {
    name: 'load-timeouts',
    unit: 'sent for each ok',
    wanted: 1,
    what: '5,000 broadcasts a second; 1 means that none timed out',
    measure: sentPerAnswered,
  },
  ...(['cpuS', 'memoryMB'] as const).map((cost) => ({
    name: cost === 'cpuS' ? 'load-growth' : 'load-growth-memory',
    unit: 'times',
    wanted: 10,
    what: `${cost === 'cpuS' ? 'CPU time' : 'peak memory'} of a run at 5,000 broadcasts a second, relative to 500`,
    measure: (isTiny: boolean) => growth(isTiny, cost),
  })),
  ...[
    { name: 'load-queue', megabytes: 200, wanted: 8 },
    { name: 'load-queue-light', megabytes: 20, wanted: 16 },
  ].map(({ name, megabytes, wanted }) => ({
    name,
    usesCli: true as const,
    unit: 'µs/packet',
    wanted,
    what: `${megabytes} MB/s offered over TCP with a delay of 5 ms; CPU time of the packet queue; needs python3`,
    measure: (isTiny: boolean, cli?: string) => queueCostUs(megabytes, isTiny, cli),
  })),
  {
    name: 'load-serf',
    usesCli: true,
    unit: 's',
    wanted: 3.6,
    what: "nemesis --system serf; hearsay's own CPU time; needs serf",
    measure: async (isTiny, cli) =>
      (await costOfRun(['--system', 'serf', ...(isTiny ? ['--time', '3s'] : [])], cli)).cpuS,
  },
  {
    name: 'load-gate-cpu',
    usesCli: true,
    unit: "times Serf's",
    wanted: 1,
    what: 'a gate of 24 clusters of Serf with 120 crashes and partitions; CPU time of all other processes; needs serf',
    measure: (isTiny, cli) => serfGate(isTiny, cli).then(({ ownMs, membersMs }) => ownMs / membersMs),
  },
  {
    name: 'load-gate-time',
    usesCli: true,
    unit: 's',
    wanted: 1,
    what: 'the same gate; wall time for each recovery; needs serf',
    measure: (isTiny, cli) => serfGate(isTiny, cli).then(({ wallMs, recoveries }) => wallMs / 1000 / recoveries),
  },
  {
    name: 'load-recovery',
    usesCli: true,
    unit: 's',
    wanted: 0.7,
    what: "4 runs of 15 partitions of a store with an HTTP API; hearsay's CPU time for each recovery",
    measure: recoveryCpuSeconds,
  },
];
