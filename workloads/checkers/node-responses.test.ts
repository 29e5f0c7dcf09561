import { expect, it } from 'vitest';
import { claim } from '../../harness/facts/history.testkit.ts';
import { MEMBER_DOWN, TIMEOUT_ERROR } from '../../harness/model/history.ts';
import type { ClientOperation } from './client-operation.ts';
import { checkResponsiveness } from './node-responses.ts';
import { loss, outcomeOf, Scenario } from './scenario.testkit.ts';

type Request = readonly [atMs: number, type: 'ok' | 'fail' | 'info', error?: string];

const OK: Request = [100, 'ok'];
const timeouts = (count: number, atMs = 5000): Request[] =>
  Array.from({ length: count }, () => [atMs, 'info', TIMEOUT_ERROR]);
const failures = (count: number, atMs = 5000, error = 'refused'): Request[] =>
  Array.from({ length: count }, () => [atMs, 'fail', error]);

it.each<readonly [string, string, Request[]]>([
  ['four timeouts', 'valid', [OK, ...timeouts(4)]],
  ['five timeouts', 'unresponsive', [OK, ...timeouts(5)]],
  ['five timeouts and a response', 'valid', [...timeouts(5), [6000, 'ok']]],
  ['five timeouts during the fault', 'valid', [OK, ...timeouts(5, 4999)]],
  ['five timeouts, one after the fault', 'unresponsive', [OK, ...timeouts(4, 4999), ...timeouts(1)]],
  ['nothing but four timeouts', 'unknown', timeouts(4)],
  ['nothing but five timeouts', 'unresponsive', timeouts(5)],
  ['nothing but four errors', 'valid', failures(4)],
  ['nothing but five errors', 'refused', failures(5)],
  ['five errors and a success', 'valid', [OK, ...failures(5)]],
  ['five errors, one during the fault', 'unknown', [...failures(1, 4999), ...failures(4)]],
  ['five requests that were never sent', 'valid', failures(5, 5000, MEMBER_DOWN)],
  ['five errors and five timeouts', 'unresponsive,refused', [...failures(5), ...timeouts(5)]],
])('with a fault until 5 s, a node with %s: %s', (_, expected, requests) => {
  const channels = [{ name: 'p', role: 'node', claims: [claim('answered')] }];
  const run = new Scenario({ channels, faults: [loss(1000, 5000)] });
  const operations = requests.map(([atMs, type, error], op): ClientOperation => {
    const line = { time: atMs * 1e6, process: op, op, member: 'n1', f: 'echo', value: op };
    const invoked = { ...line, type: 'invoke', workload: 'echo', channel: 'p', planned: line.time } as const;
    const ended = { ...line, type, error };
    run.add(invoked).add(ended);
    return { invoked, ended };
  });
  const context = run.finish().replay();
  expect(context.channels.map((channel) => outcomeOf(checkResponsiveness(context, channel, operations)))).toEqual([
    expected,
  ]);
});
