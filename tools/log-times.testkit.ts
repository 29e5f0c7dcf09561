/**
 * `npm run -s tool -- log-times` runs a service that logs its wall time 1,000 times a second, in three members together.
 * It prints how late the lines' times are, and what timing them costs beside all that hearsay does. Use an idle host.
 */
import { mkdtempSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { LogCopier } from '../harness/host/log-copier.ts';
import { readTimedLogs } from '../harness/host/log-times.ts';
import { readStatFields } from '../harness/host/process-stat.ts';
import { Scratch } from '../harness/host/scratch.ts';

const MEASURED_MS = 20_000;
const scratch = new Scratch();
const out = join(scratch.path, 'run');
const flags = ['--system', './harness/test/diagnosis/adapter.mjs', '--time', '100s', '--out', out, '--json'];
const run = execa('node', ['dist/cli.js', 'nemesis', ...flags], { env: { HANGING_LOG_EVERY_MS: '6' }, reject: false });

/** Of the controller and its helpers, such as the driver, but not of the members. */
async function hearsayCpuMs(): Promise<number> {
  const { stdout } = await execa('pgrep', ['-f', 'dist/(cli|driver|inspector|guardian).js']);
  const ticks = stdout.split('\n').flatMap((pid) => readStatFields(Number(pid))?.slice(11, 15) ?? []);
  return 10 * ticks.reduce((sum, each) => sum + Number(each), 0);
}

await sleep(10_000);
const before = await hearsayCpuMs();
await sleep(MEASURED_MS);
const hearsayMs = (await hearsayCpuMs()) - before;

// Further copiers, each alone in this process, follow the same logs. One that polls only to copy times no lines.
const { stdout: pid } = await execa('pgrep', ['-f', '-n', 'node service.mjs']);
const directory = dirname(readlinkSync(`/proc/${pid}/fd/2`));
async function copierCpuMs(pollEveryMs?: number): Promise<number> {
  const copier = new LogCopier('', mkdtempSync(join(scratch.path, 'copy')), pollEveryMs);
  copier.expectedLogs = 3;
  copier.moveTo(directory);
  copier.begin();
  const start = process.cpuUsage();
  await sleep(MEASURED_MS);
  const { user, system } = process.cpuUsage(start);
  copier.close();
  return Math.round((user + system) / 1000);
}
// The first copier would otherwise pay for compiling what both do.
await copierCpuMs();
const [timedMs, untimedMs] = [await copierCpuMs(), await copierCpuMs(500)];
await run;

const { logs, startedAt = '' } = readTimedLogs(out);
const lines = logs.flatMap((each) => each.lines(each.offsetAt(0), Infinity));
console.log(`${Math.round(lines.length / ((lines.at(-1)?.ms ?? 0) / 1000))} lines a second`);
for (const source of ['stdout', 'file']) {
  const late = lines
    .flatMap(({ ms, text }) => (text.startsWith(source) ? Date.parse(startedAt) + ms - Number(text.split(' ')[1]) : []))
    .sort((a, b) => a - b);
  const at = (fraction: number) => late[Math.floor(fraction * (late.length - 1))];
  console.log(`${source}: ${late.length} lines, late by ${at(0)} to ${at(1)} ms; p50 ${at(0.5)}, p99 ${at(0.99)}`);
  console.log(`  ${late.filter((ms) => ms > 20).length} are over 20 ms late`);
}
const percent = ((100 * (timedMs - untimedMs)) / hearsayMs).toFixed(1);
console.log(`CPU ms in ${MEASURED_MS / 1000} s: hearsay ${hearsayMs}, a copier ${timedMs}, without times ${untimedMs}`);
console.log(`timing the lines costs ${percent}% of hearsay's CPU time`);
scratch.remove();
