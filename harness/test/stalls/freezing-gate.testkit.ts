/** Gates a service that freezes by its own fault in some of its runs. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { stringify } from 'yaml';
import type { Summary } from '../../../domain/slo/summary.ts';

/** See freezing-service.mjs. */
export interface Flaw {
  readonly work: 'spin' | 'flood' | 'stop';
  readonly in?: 'threads' | 'processes' | 'short-lived';
  readonly all?: boolean;
  readonly starts: readonly number[];
}

export const ADAPTER = fileURLToPath(new URL('./freezing-adapter.mjs', import.meta.url));

const SUITE = {
  system: ADAPTER,
  workload: ['membership', 'broadcast'],
  rate: '10/s',
  time: '7s',
  scenarios: { steady: { slo: { 'broadcast_all_ms.max': '< 1s' } } },
};

export async function freezingGate(cli: string, parent: string, flaw: Flaw, flags: readonly string[]) {
  const cwd = mkdtempSync(join(parent, 'gate-'));
  writeFileSync(join(cwd, 'hearsay.yaml'), stringify(SUITE));
  const [counter, out] = [join(cwd, 'starts'), join(cwd, 'out')];
  const options = { cwd, env: { FLAW: JSON.stringify({ ...flaw, counter }) }, all: true, reject: false } as const;
  const run = (...args: string[]) => execa(process.execPath, [cli, ...args], options);
  const args = ['test', '--seed', '1', '--out', out, ...flags];
  const { exitCode, all: output } = await run(...args);
  const file = join(out, 'steady', 'summary.json');
  if (!existsSync(file)) throw new Error(output);
  const summary: Summary = JSON.parse(readFileSync(file, 'utf8'));
  const starts = readFileSync(counter, 'utf8').trim().split('\n').length;
  return { exitCode, output, out, summary, starts, run };
}
