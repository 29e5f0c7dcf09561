/** Programs for Maelstrom's `kafka` and `txn-rw-register` workloads, each with one edit that seeds a bug. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { maskNumbers } from '../../../harness/cli/wording.testkit.ts';
import { type FaultFlags, propertyOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { SeededBug } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { nodesPlan } from './nodes.testkit.ts';
import { checkSource, type Settings } from './sim-nodes.testkit.ts';

interface Scenario {
  readonly workload: 'kafka' | 'txn-rw-register';
  readonly faults: FaultFlags;
  readonly settings?: Settings;
}

type Edit = readonly [flaw: string, from: string, to: string, property: string];

/** Runs the workload's program, with `from` replaced by `to`. */
export function check({ workload, faults, settings }: Scenario, from = '', to = '') {
  const name = workload === 'kafka' ? 'logs-node.mjs' : 'transactions-node.mjs';
  const source = readFileSync(new URL(name, import.meta.url), 'utf8');
  expect(source).toContain(from);
  return checkSource(source.replace(from, to), nodesPlan(workload, faults, 10_000), settings);
}

function bugsIn(scenario: Scenario, edits: readonly Edit[]): SeededBug[] {
  return edits.map(([flaw, from, to, property]) => ({
    flaw: `a program that ${flaw}`,
    violates: [property],
    async run(isFlawed) {
      if (!isFlawed) return check(scenario);
      const properties = await check(scenario, from, to);
      expect(maskNumbers(propertyOf(properties, property).witness?.summary)).toMatchSnapshot();
      return properties;
    },
  }));
}

const INTERLEAVED = `{
  const done = [];
  const next = () => {
    if (done.length === body.txn.length) answer({ txn: done });
    else done.push(...execute(body.txn.slice(done.length, done.length + 2))) && setTimeout(next, 150);
  };
  next();
}`;

export const BUGS: readonly SeededBug[] = [
  ...bugsIn({ workload: 'kafka', faults: {} }, [
    [
      'leaves out a message',
      '.map((one, offset) => [offset, one])',
      '$&.filter(([offset]) => offset % 7 !== 3)',
      'log',
    ],
    [
      'gives offsets at each node',
      'if (owner === me) answer',
      'if (owner === me || body.type === "send") answer',
      'log',
    ],
    ['stores a message twice', 'if (!log.includes(msg)) log.push(msg);', 'log.push(msg, msg);', 'log'],
    ['answers with old messages', '.slice(from, from + 10)', '.slice(Math.max(0, from - 1), from + 10)', 'log'],
    [
      'commits the first offset only',
      'committed.set(name, offset);',
      'if (!committed.has(name)) committed.set(name, offset);',
      'log',
    ],
  ]),
  ...bugsIn({ workload: 'txn-rw-register', faults: { partition: true } }, [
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
  ]),
  ...bugsIn({ workload: 'txn-rw-register', faults: {}, settings: { isolation: 'read-uncommitted' } }, [
    [
      'interleaves transactions, even at read uncommitted',
      'answer({ txn: execute(body.txn) });',
      INTERLEAVED,
      'isolation',
    ],
  ]),
];
