import { execa } from 'execa';
import { UserError } from '../../harness/model/errors.ts';
import type { PerfBenchmark } from './benchmarks.ts';

/** Runs a benchmark of this `bench.js` in a separate process, so that other benchmarks affect neither its JIT state nor its memory. */
export async function measureInSubprocess(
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
