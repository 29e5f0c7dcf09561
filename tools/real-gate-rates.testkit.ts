/**
 * Measures how often `nemesis --against` is wrong on real processes. Gates share no runs, and every second one runs
 * beside a CPU load. Needs Go, redis-server, and root or user namespaces. Gates that are already in `--out` are not
 * repeated.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { GATED_SYSTEMS } from '../harness/test/e2e/gate-builds.testkit.ts';

const { values: options } = parseArgs({
  options: {
    out: { type: 'string', default: 'runs/real-gate-rates' },
    seed: { type: 'string', default: 'a' },
    /** Gates per system. */
    identical: { type: 'string', default: '8' },
    regressed: { type: 'string', default: '6' },
    /** How many gates run beside the load at once. They add to each other's noise. */
    parallel: { type: 'string', default: '1' },
    /** A regular expression for the names of the gates to run. */
    only: { type: 'string', default: '' },
  },
});
const out = resolve(options.out);
const resultsFile = join(out, `${options.seed}.jsonl`);

/**
 * Every 2 to 20 s, switches to between zero and four busy processes. Each has its own session, as another job's would.
 */
async function loadCpus(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const ms = 2000 + 18_000 * Math.random();
    const script = `for (const end = Date.now() + ${ms}; Date.now() < end; );`;
    const spin = () => execa(process.execPath, ['-e', script], { cancelSignal: signal, detached: true });
    await Promise.allSettled([
      sleep(ms, undefined, { signal }),
      ...Array.from({ length: Math.floor(5 * Math.random()) }, spin),
    ]);
  }
}

interface GateResult {
  readonly name: string;
  readonly row: string;
  readonly exitCode: number | undefined;
  readonly seconds: number;
}

const readResults = (): GateResult[] =>
  existsSync(resultsFile)
    ? readFileSync(resultsFile, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
    : [];

mkdirSync(join(out, 'builds'), { recursive: true });
const gates = GATED_SYSTEMS.flatMap(({ name, regressions, prepare }) =>
  (['identical', 'regressed'] as const).flatMap((kind) =>
    Array.from({ length: Number(options[kind]) }, (_, index) => {
      const regression = kind === 'identical' ? undefined : regressions[Math.floor(index / 2) % regressions.length];
      const isLoaded = index % 2 === 1;
      const row = `${name}-${regression ?? kind}-${isLoaded ? 'loaded' : 'quiet'}`;
      return {
        index,
        row,
        isLoaded,
        name: `${options.seed}-${row}-${index + 1}`,
        ...prepare(join(out, 'builds'), regression),
      };
    }),
  ),
).sort((a, b) => a.index - b.index);

async function runGate({ name, row, flags, cwd }: (typeof gates)[number]): Promise<void> {
  rmSync(join(out, name), { recursive: true, force: true });
  const args = [
    resolve('dist/cli.js'),
    'nemesis',
    ...flags,
    '--profile',
    'quick',
    '--seed',
    name,
    '--out',
    join(out, name),
  ];
  const { exitCode, all, durationMs } = await execa(process.execPath, args, { cwd, reject: false, all: true });
  const result: GateResult = { name, row, exitCode, seconds: Math.round(durationMs / 1000) };
  writeFileSync(join(out, `${name}.txt`), `${all}\n`);
  appendFileSync(resultsFile, `${JSON.stringify(result)}\n`);
  console.log(`${name}, ${result.seconds} s: ${all.split('\n').at(-1)}`);
}

const due = gates.filter(
  ({ name }) => new RegExp(options.only).test(name) && readResults().every((done) => done.name !== name),
);
for (const gate of due.filter(({ isLoaded }) => !isLoaded)) await runGate(gate);
const ended = new AbortController();
const load = loadCpus(ended.signal);
const loaded = due.filter(({ isLoaded }) => isLoaded).values();
const runLoaded = async (): Promise<void> => {
  for (const gate of loaded) await runGate(gate);
};
await Promise.all(Array.from({ length: Number(options.parallel) }, runLoaded)).finally(() => ended.abort());
await load;

const results = readResults();
console.table(
  [...new Set(results.map(({ row }) => row))].sort().map((row) => {
    const own = results.filter((result) => result.row === row);
    const count = (code: number): number => own.filter(({ exitCode }) => exitCode === code).length;
    return {
      row,
      gates: own.length,
      passed: count(0),
      regressed: count(3),
      seconds: own.map(({ seconds }) => seconds).join(' '),
    };
  }),
);
