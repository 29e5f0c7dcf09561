/** How long after their planned times the changes of network faults take effect on `netns`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { planText } from '../../domain/model/plan.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { readHistory } from '../../harness/run/store/history-file.ts';
import { FILES } from '../../harness/run/store/store.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { linksBetween } from '../../nemesis/targets.ts';
import { UserError } from '../../util/errors.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { withTempDirectory } from './measurements.ts';
import { defaultPlan } from './plans.ts';

const FIRST_AT_MS = 2000;
const CHANGE_EVERY_MS = 200;
const KINDS = [
  { type: 'partition', shape: 'one', cuts: linksBetween(['n1'], ['n2', 'n3', 'n4', 'n5']) },
  { type: 'loss', links: 'all', probability: 0.3 },
  { type: 'partition', shape: 'one-way', cuts: [{ from: ['n2'], to: ['n3'] }], transport: 'udp' },
  { type: 'delay', links: 'all', delayMs: 20, jitterMs: 5 },
  { type: 'bandwidth', links: 'all', bitsPerSecond: 1e6, queueMs: 200 },
] as const;

/** Returns the 99th percentile. A change that was never confirmed counts as infinitely late. */
export function faultLatenessMs(isTiny: boolean): Promise<number> {
  const startOf = (index: number): number => FIRST_AT_MS + 2 * CHANGE_EVERY_MS * index;
  const faults = Array.from({ length: isTiny ? 1 : 30 }, () => KINDS)
    .flat()
    .map(
      (kind, i): PlannedFault => ({ ...kind, id: `f${i}`, atMs: startOf(i), untilMs: startOf(i) + CHANGE_EVERY_MS }),
    );
  const plan = { ...defaultPlan({ nodes: 5, timeMs: startOf(faults.length) }), faults };
  return withTempDirectory(async (directory) => {
    const [file, out] = [join(directory, 'plan.json'), join(directory, 'run')];
    writeFileSync(file, planText(plan));
    const args = [programPath('cli.js'), 'nemesis', '--plan', file, '--cluster', 'netns', '--out', out];
    const { stdout, stderr } = await execa(process.execPath, args, { reject: false });
    if (stdout === '') throw new UserError('the run did not start', stderr.split('\n').at(-1), 'see hearsay doctor');
    const appliedMs = { start: new Map<string, number>(), end: new Map<string, number>() };
    readHistory(join(out, FILES.history), (line) => {
      if (line.type === 'applied' && !line.status) appliedMs[line.event].set(line.fault, line.time / NS_PER_MS);
    });
    const lateMs = faults
      .flatMap(({ id, atMs, untilMs }) => [
        (appliedMs.start.get(id) ?? Infinity) - atMs,
        (appliedMs.end.get(id) ?? Infinity) - untilMs,
      ])
      .sort((a, b) => a - b);
    const percentile = (fraction: number): number => lateMs[Math.ceil(fraction * lateMs.length) - 1] ?? Infinity;
    process.stderr.write(`  median ${percentile(0.5).toFixed(1)} ms, maximum ${percentile(1).toFixed(1)} ms\n`);
    return percentile(0.99);
  });
}
