/** Programs for Maelstrom's `kafka` and `txn-rw-register` workloads in the simulator: correct ones, and copies with a seeded bug. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createRegistry } from '../../../harness/app/registry.ts';
import { maskNumbers } from '../../../harness/cli/wording.testkit.ts';
import { runPlan } from '../../../harness/run/run-plan.ts';
import { createOpenSimNodes } from '../subject/open-maelstrom-sim.ts';
import { nodesPlan } from './nodes.testkit.ts';

const workDir = mkdtempSync(join(tmpdir(), 'hearsay-logs-test-'));
afterAll(() => rmSync(workDir, { recursive: true, force: true }));

interface Bug {
  readonly from: string;
  readonly to: string;
}

async function check(
  workload: string,
  faults: Readonly<Record<string, string | true>>,
  bug?: Bug,
  settings: Readonly<Record<string, string>> = {},
) {
  const plan = nodesPlan(workload, faults, 10_000);
  const channels = plan.channels.map((channel) => ({ ...channel, settings: { ...channel.settings, ...settings } }));
  const name = workload === 'kafka' ? 'logs-node.mjs' : 'transactions-node.mjs';
  const source = readFileSync(new URL(name, import.meta.url), 'utf8');
  expect(source).toContain(bug?.from ?? '');
  const program = join(workDir, name);
  writeFileSync(program, bug === undefined ? source : source.replace(bug.from, bug.to));
  const { properties } = await runPlan({
    plan: { ...plan, channels },
    cluster: 'sim',
    deps: createRegistry().analyzerDeps,
    open: createOpenSimNodes(program, () => undefined),
  });
  return new Map(properties.map((property) => [property.name, property]));
}

describe('kafka', () => {
  it('a correct program passes under packet loss and partitions', async () => {
    expect((await check('kafka', { loss: '0.1', partition: true })).get('log')).toMatchObject({ verdict: 'valid' });
  });

  it.each([
    ['leaves out a message', '.map((one, offset) => [offset, one])', '$&.filter(([offset]) => offset % 7 !== 3)'],
    ['gives offsets at each node', 'if (owner === me) answer', 'if (owner === me || body.type === "send") answer'],
    ['stores a message twice', 'if (!log.includes(msg)) log.push(msg);', 'log.push(msg, msg);'],
    ['answers with old messages', '.slice(from, from + 10)', '.slice(Math.max(0, from - 1), from + 10)'],
    [
      'commits the first offset only',
      'committed.set(name, offset);',
      'if (!committed.has(name)) committed.set(name, offset);',
    ],
  ])('detects a program that %s', async (_, from, to) => {
    const log = (await check('kafka', {}, { from, to })).get('log');
    expect(log).toMatchObject({ verdict: 'invalid' });
    expect(maskNumbers(log?.witness?.summary)).toMatchSnapshot();
  });
});

describe('txn-rw-register', () => {
  it('a correct program passes and stays available under partitions', async () => {
    const found = await check('txn-rw-register', { loss: '0.1', partition: true });
    for (const name of ['isolation', 'availability', 'fault-effect'])
      expect(found.get(name), name).toMatchObject({ verdict: 'valid' });
  });

  it.each([
    [
      'shows every write at once',
      'writes.set(key, { key, value, time, node: me });',
      '$&\n    replicate([writes.get(key)]);\n    clock++;',
      'isolation',
    ],
    [
      'keeps what it aborts',
      "else if (body.type === 'txn') answer",
      "else if (body.type === 'txn' && execute(body.txn).length > 3) send(src, { type: 'error', code: 30, in_reply_to: body.msg_id });\n  $&",
      'isolation',
    ],
    ['invents values', '?.value ?? null]', '?.value ?? 77777]', 'isolation'],
    [
      'waits for others',
      'answer({ txn: execute(body.txn) });',
      'setTimeout(() => unconfirmed.get(others[0]).size < 3 && answer({ txn: execute(body.txn) }), 150);',
      'availability',
    ],
  ] as const)('detects a program that %s', async (_, from, to, property) => {
    const found = (await check('txn-rw-register', { partition: true }, { from, to })).get(property);
    expect(found).toMatchObject({ verdict: 'invalid' });
    expect(maskNumbers(found?.witness?.summary)).toMatchSnapshot();
  });

  it('detects interleaved transactions even at read uncommitted', async () => {
    const from = 'answer({ txn: execute(body.txn) });';
    const to = `{
      const done = [];
      const next = () => {
        if (done.length === body.txn.length) answer({ txn: done });
        else done.push(...execute(body.txn.slice(done.length, done.length + 2))) && setTimeout(next, 150);
      };
      next();
    }`;
    const found = await check('txn-rw-register', {}, { from, to }, { isolation: 'read-uncommitted' });
    expect(maskNumbers(found.get('isolation')?.witness?.summary)).toMatchInlineSnapshot(
      `"Dependency cycle: the transaction of n# at # overwrote a value from the transaction of n# at #; the transaction of n# at # overwrote a value from the previous one; the transaction of n# at # overwrote a value from the previous one."`,
    );
  });
});
