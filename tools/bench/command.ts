/**
 * `npm run bench` prints a table of performance benchmarks, in about seven minutes. Each result is shown as a ratio to
 * its target, or to another checkout, but not asserted; the exit code only says whether all could be measured.
 * CPU-bound work is measured in CPU time, which is least sensitive to other load.
 */

import { arch, availableParallelism, cpus, loadavg, platform } from 'node:os';
import { dirname, join } from 'node:path';
import { Command, Option } from '@commander-js/extra-typings';
import { execa } from 'execa';
import { installExtensions } from '../../domain/model/extension-point.ts';
import { HEARSAY_VERSION } from '../../domain/model/version.ts';
import { EXTENSIONS } from '../../extensions/builtins.ts';
import { preloadSubjects } from '../../harness/app/protocol-registry.ts';
import type { CliIo } from '../../harness/cli/common/io.ts';
import { reportError } from '../../harness/cli/common/report-error.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { UserError, unknownName } from '../../util/errors.ts';
import { formatNumber } from '../../util/format.ts';
import { benchOf, measurePairs } from './against.ts';
import { BENCHMARKS, type PerfBenchmark } from './benchmarks.ts';
import { formatTable, type Row } from './tables.ts';

await installExtensions(EXTENSIONS);
await preloadSubjects();

const IO: CliIo = { stdout: process.stdout, stderr: process.stderr, environment: process.env };

/** The benchmarks that `--against` compares by default. */
const COMPARED = ['sim', 'swim', 'swim-100'];
const DEFAULT_PAIRS = 5;

interface PerfOptions {
  readonly only?: readonly string[] | undefined;
  readonly against?: string | undefined;
  readonly pairs?: number | undefined;
  readonly tiny?: true | undefined;
  readonly json?: true | undefined;
  readonly markdown?: true | undefined;
}

/** Runs one benchmark in this process and prints only its result, for `measureInSubprocess`. */
async function printMeasurement(name: string, isTiny: boolean): Promise<void> {
  const measured = await BENCHMARKS.find((benchmark) => benchmark.name === name)?.measure(isTiny);
  process.stdout.write(String(measured));
}

function parsePairs(text: string): number {
  if (/^[1-9]\d{0,2}$/.test(text)) return Number(text);
  throw new UserError('--pairs needs a whole number from 1 to 999', text, `try --pairs ${DEFAULT_PAIRS}`);
}

/** `baseline` is the `bench.js` of the checkout to compare with. */
async function measureRow(
  benchmark: PerfBenchmark,
  baseline: string | undefined,
  { tiny, pairs = DEFAULT_PAIRS }: PerfOptions,
): Promise<Row> {
  const { name, what, unit, wanted, nodeFlags } = benchmark;
  const isTiny = tiny === true;
  const own = programPath('bench.js');
  if (baseline !== undefined) {
    const result = await measurePairs(pairs, (side) => {
      const program = side === 'baseline' ? baseline : own;
      return benchmark.usesCli
        ? benchmark.measure(isTiny, join(dirname(program), 'cli.js'))
        : measureInSubprocess(program, benchmark, isTiny);
    });
    return { name, what, unit, ...result };
  }
  const measured = await (nodeFlags === undefined
    ? benchmark.measure(isTiny)
    : measureInSubprocess(own, benchmark, isTiny));
  return { name, what, measured, wanted, unit, ratio: wanted / measured };
}

async function bench(options: PerfOptions): Promise<void> {
  const { only, against, pairs, json, markdown } = options;
  if (pairs !== undefined && against === undefined)
    throw new UserError('--pairs needs another checkout', undefined, 'add --against DIRECTORY');
  const baseline = against === undefined ? undefined : benchOf(against);
  const names = BENCHMARKS.map(({ name }) => name);
  const unknown = only?.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw unknownName('unknown benchmark in --only', unknown, names, `use one of ${names.join(', ')}`);
  const machine = `hearsay ${HEARSAY_VERSION}, Node ${process.version}, ${availableParallelism()} cores of ${cpus()[0]?.model.trim()}, ${platform()} ${arch()}, load ${formatNumber(loadavg()[0] ?? 0)} before`;
  const chosen = only ?? (baseline === undefined ? names : COMPARED);
  const rows: Row[] = [];
  for (const benchmark of BENCHMARKS.filter(({ name }) => chosen.includes(name))) {
    process.stderr.write(`${benchmark.name}: ${benchmark.what} ...\n`);
    try {
      rows.push(await measureRow(benchmark, baseline, options));
    } catch (error) {
      // Continue with the remaining benchmarks.
      process.exitCode = reportError(error, IO);
    }
  }
  if (json === true) process.stdout.write(`${JSON.stringify({ machine, rows })}\n`);
  else if (rows.length > 0) process.stdout.write(`${machine}\n\n${formatTable(rows, markdown === true)}\n`);
}

const program = new Command('bench')
  .description('measures how fast hearsay is on this machine')
  .option('--only <name...>', `runs only these benchmarks: ${BENCHMARKS.map(({ name }) => name).join(', ')}`)
  .option('--against <directory>', `compares with another built checkout; by default ${COMPARED.join(', ')}`)
  .option('--pairs <n>', `with --against: measurements of each checkout (default: ${DEFAULT_PAIRS})`, parsePairs)
  .option('--tiny', 'as little of everything as can be: shows that it can be measured, and nothing else')
  .option('--json', 'prints one JSON object on stdout')
  .option('--markdown', 'prints a Markdown table')
  .addOption(new Option('--work <name>').hideHelp())
  .action((options) =>
    options.work === undefined ? bench(options) : printMeasurement(options.work, options.tiny === true),
  );
try {
  await program.parseAsync();
} catch (error) {
  process.exitCode = reportError(error, IO);
}

/**
 * Runs a benchmark of this `bench.js` in a separate process, so that other benchmarks affect neither its JIT state nor
 * its memory.
 */
async function measureInSubprocess(
  program: string,
  { name, nodeFlags = [] }: PerfBenchmark,
  isTiny: boolean,
): Promise<number> {
  const args = [...nodeFlags, program, '--work', name, ...(isTiny ? ['--tiny'] : [])];
  const { stdout, failed } = await execa(process.execPath, args, { stderr: 'inherit', reject: false });
  const measured = Number.parseFloat(stdout);
  if (failed || !Number.isFinite(measured))
    throw new UserError(`this build could not measure ${name}`, program, 'choose other benchmarks with --only');
  return measured;
}
