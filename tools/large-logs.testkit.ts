/**
 * `NODE_OPTIONS=--max-old-space-size=128 npm run -s tool -- large-logs [MB]` reads one log of each shape, which ends
 * with an error. It prints the cost, and the longest time for which concurrent runs would have waited. The launcher's
 * modules take 44 MB of the heap, so no log fits in the rest, and a lower limit measures the garbage collector.
 */
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { randomWord } from '../domain/facts/logs/logs.testkit.ts';
import type { Plan } from '../domain/model/plan.ts';
import { readLogs } from '../harness/gates/multi-run/read-logs.ts';
import { Scratch } from '../harness/host/scratch.ts';

const bytes = 1e6 * Number(process.argv[2] ?? 100);
const lineOf = (level: string, text: string): string => `2026-01-02T10:00:00.123Z [${level}] ${text}\n`;
const SHAPES: Record<string, (index: number) => string> = {
  'ordinary lines': (i) =>
    lineOf(i % 100 ? 'INFO' : 'ERROR', `stream ${i} from 10.0.0.2:7946 ended after 12 ms, with 3 messages`),
  'distinct errors': (i) => lineOf('ERROR', `${randomWord(i)} `.repeat(10)),
  'one line': () => 'word '.repeat(20),
  'random bytes': () => randomBytes(1000).toString('latin1'),
};
const plan = { members: [{ name: 'n1' }], faults: [] } as unknown as Plan;

const scratch = new Scratch();
const path = join(scratch.path, 'members', 'n1.log');
mkdirSync(join(scratch.path, 'members'));
for (const [shape, textOf] of Object.entries(SHAPES)) {
  writeFileSync(path, '');
  for (let index = 0; statSync(path).size < bytes;)
    appendFileSync(path, Array.from({ length: 1000 }, () => textOf(index++)).join(''), 'latin1');
  appendFileSync(path, '\nERROR bad checksum');
  const [delay, before] = [monitorEventLoopDelay({ resolution: 1 }), process.cpuUsage()];
  delay.enable();
  const logs = await readLogs(scratch.path, plan);
  delay.disable();
  const { user, system } = process.cpuUsage(before);
  const isFound = logs?.messages.some(({ template }) => template === 'bad checksum');
  const [p99, max] = [delay.percentile(99), delay.max].map((ns) => Math.round(ns / 1e6));
  process.stdout.write(
    `${shape}: last error ${isFound ? 'found' : 'MISSED'}; CPU ${((user + system) / 1e6).toFixed(1)} s; ` +
      `delay p99 ${p99} ms, max ${max} ms; peak RSS ${Math.round(process.resourceUsage().maxRSS / 1000)} MB\n`,
  );
}
scratch.remove();
