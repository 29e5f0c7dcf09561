/** Tests of JavaScript programs in virtual time. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { MemoryDisk } from '../memory-disk.ts';
import { bundleScript } from './bundle.ts';
import { Script, sourceOf } from './script.ts';

/** Runs a program until it exits or has nothing left to do before `untilMs`. */
function run(text: string, untilMs: number, input = '', disk = new MemoryDisk()) {
  let nowNs = 0;
  let written = '';
  const script = new Script(sourceOf(text, 'test'), {
    monotonicNs: () => nowNs,
    wallNs: () => 1e18 + nowNs,
    random: (buffer) => buffer.fill(7),
    write: (file, bytes) => {
      written += `${file}:${Buffer.from(bytes)}`;
    },
    disk,
  });
  script.run();
  if (input !== '') script.push(Buffer.from(input));
  for (;;) {
    while (script.isDue) script.run();
    if (script.exitReason !== undefined || script.wakeAt > untilMs * 1e6)
      return { written, exitReason: script.exitReason };
    nowNs = script.wakeAt;
  }
}

it('runs timers and promises in virtual time', () => {
  const text = `
    const { setTimeout: sleep } = require('node:timers/promises');
    (async () => { await sleep(1000); console.log('slept', Date.now() - 1e12); })();
    const every = setInterval(() => console.error('tick'), 400);
    setTimeout(() => clearInterval(every), 900);`;
  expect(run(text, 5000).written).toBe('2:tick\n2:tick\n1:slept 1000\n');
});

it('reads stdin line by line with for await', () => {
  const text = `
    const lines = require('readline').createInterface({ input: process.stdin });
    (async () => { for await (const line of lines) process.stdout.write(line + ';'); })();`;
  expect(run(text, 10, 'a\nb\nc').written).toBe('1:a;1:b;');
});

it('reports why a program exited', () => {
  expect(run('setTimeout(() => process.exit(3), 5); for (const a of []) a;', 10).exitReason).toBe('exit code 3');
  expect(run('setTimeout(() => nothing.at.all, 5)', 10).exitReason).toBe(
    'exit code 1: ReferenceError: nothing is not defined',
  );
  expect(run("require('node:net')", 10).exitReason).toMatchInlineSnapshot(
    `"exit code 1: Error: the simulator has no module node:net"`,
  );
});

it('produces the same random values for the same seed', () => {
  const text = "console.log(Math.random(), require('crypto').randomUUID())";
  expect(run(text, 1).written).toBe(run(text, 1).written);
});

it('exits on an unhandled rejection, as Node does', () => {
  const file = join(mkdtempSync(join(tmpdir(), 'hearsay-script-')), 'program.mjs');
  const exitReasonOf = (text: string) => {
    writeFileSync(file, text);
    return run(Buffer.from(bundleScript(file)).toString(), 10).exitReason;
  };
  expect(exitReasonOf("(async () => { await null; throw new Error('lost'); })();")).toBe('exit code 1: Error: lost');
  expect(exitReasonOf("Promise.resolve().then(() => { throw new Error('lost'); });")).toBe('exit code 1: Error: lost');
  expect(exitReasonOf("(async () => { await null; throw new Error('lost'); })().catch(() => {});")).toBeUndefined();
  expect(exitReasonOf('(async () => { try { await Promise.reject(1); } catch {} })();')).toBeUndefined();
  rmSync(dirname(file), { recursive: true });
});

it('persists files across restarts', () => {
  const disk = new MemoryDisk();
  const text = `
    const fs = require('node:fs');
    if (!fs.existsSync('data')) fs.mkdirSync('./data/of/n0', { recursive: true });
    fs.createWriteStream('data/of/n0/log', { flags: 'a' }).write('a line;');
    fs.writeFileSync('/tmp/x', 'new', { flag: 'a' });
    try { fs.readFileSync('none') } catch (error) { console.log(error instanceof Error, error.code); }
    (async () => console.log(await fs.promises.readFile('/data/of/n0/log', 'utf8'), fs.readdirSync('/tmp')))();`;
  expect(run(text, 1, '', disk).written).toBe("1:true ENOENT\n1:a line; [ 'x' ]\n");
  expect(run(text, 1, '', disk).written).toContain('a line;a line;');
});
