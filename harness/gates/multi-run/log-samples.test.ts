/** Only the new build logs the lines of a sample that begin with `+`, and it logs those with `+5*` five times. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { logsOf } from '../../../domain/facts/logs/logs.testkit.ts';
import { conclusion } from './comparison-text.ts';
import { eventFindings } from './event-findings.ts';
import { pairedGate } from './paired-gate.testkit.ts';

function buildsOf(name: string): readonly [before: string, after: string] {
  const sample = readFileSync(new URL(`log-samples/${name}.txt`, import.meta.url), 'utf8');
  const added = /^\+(?:(\d+)\*)?(.*\n)/gm;
  return [sample.replace(added, ''), sample.replace(added, (_, times = 1, line) => line.repeat(times))];
}

function gateOf(old: string, now: string) {
  const pair = [{ logs: logsOf({ n1: old }) }, { logs: logsOf({ n1: now }) }] as const;
  return pairedGate(() => pair, 6);
}

it.for([
  ['control', 3, { template: 'sync with peer: checksum mismatch' }],
  ['dotnet-console', 3, { level: 'error', template: 'Shop.Gossip: ring is inconsistent' }],
  ['short-level-field', 3, { level: 'error', template: 'Ring is inconsistent' }],
  ['second-race', 3, { frame: 'main.mergeRing' }],
  ['elixir-reason', 3, { template: expect.stringContaining('KeyError'), frame: 'Shop.Ring.handle_cast' }],
  ['json-exception-text', 3, { template: expect.stringContaining('Too many open files'), frame: 'save' }],
  ['thread-sanitizer', 3, { level: 'stack trace', frame: 'merge_ring' }],
  ['flood', 0, { status: 'listed', flood: [1, 5001] }],
  ['status-code', 0, { status: 'listed', newCodes: ['status 500'] }],
  ['warning-with-error', 0, { status: 'listed', level: 'warning' }],
] as const)('shows the change in %s, and exits with %i', ([name, code, change]) => {
  const [old, now] = buildsOf(name);
  const gate = gateOf(old, now);
  expect(gate).toMatchObject({ code, comparison: { events: { logs: [change] } } });
  expect(eventFindings(gate.comparison.events)).toHaveLength(1);
  expect(gateOf(now, now).code).toBe(0);
});

it.for([
  'WARNING: DATA RACE\nRead at 0x1 by goroutine 7:\n  main.get()\n\nPrevious write at 0x1 by goroutine 8:\n  runtime.mapassign()\n  shop/ring.NAME()',
  '==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x1\nREAD of size 4 at 0x1 thread T0\n    #0 0x1 in __asan_memcpy (a+0x1)\n    #1 0x2 in Ring::NAME(std::string) /a.cc:1',
  'panic: nil map\n\ngoroutine 1 [running]:\nshop/ring.NAME()\n\t/a.go:1\nmain.main()',
  "thread 'main' panicked at src/NAME.rs:1:2:\nno value",
  "thread 'main' panicked at src/a.rs:1:2:\nno value\nstack backtrace:\n   0: core::panicking::panic\n   1: shop::NAME",
])('fails if crash or race %# occurs in another function', (text) => {
  expect(gateOf(text.replace('NAME', 'count'), text.replace('NAME', 'merge')).code).toBe(3);
});

it('says that logs without levels were not compared, unless the members are silent or crash', () => {
  const resultOf = (text: string) => conclusion(gateOf('', text).comparison);
  expect(['ring is inconsistent', ''].map(resultOf)).toEqual(['no regression; logs not compared', 'no regression']);
  expect(['ring is inconsistent', 'panic: no ring'].map((text) => gateOf('up', text).code)).toEqual([0, 3]);
});

it('says that the logs of another version were not compared', () => {
  const logs = logsOf({ n1: 'ERROR bad checksum' });
  const { comparison } = pairedGate(() => [{ logs: { ...logs, version: 1, messages: [] } }, { logs }]);
  expect([comparison.events.logs, conclusion(comparison)]).toEqual([undefined, 'no regression; logs not compared']);
});
