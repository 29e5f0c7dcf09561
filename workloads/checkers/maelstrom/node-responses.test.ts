import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { CompletionLine } from '../../../domain/model/history.ts';
import { MEMBER_DOWN, NOTHING_TO_REQUEST, TIMEOUT_ERROR } from '../../../domain/model/history.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import type { ClientOperation } from './client-operation.ts';
import { checkResponses, checkResponsiveness } from './node-responses.ts';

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

/** How a request ends. It stays open without a `type`. */
type Ending = Partial<Pick<CompletionLine, 'type' | 'member' | 'f' | 'error' | 'value'>>;

/** Checks requests with the value `a`, by default echoes to n1, one every 100 ms from the end of a fault at 5 s. */
function resultOf(
  check: typeof checkResponses,
  endings: readonly Ending[],
  claims = [claim('answered'), claim('answers')],
) {
  const run = new Scenario({
    channels: [{ name: 'p', role: 'node', claims }],
    faults: [loss(1000, 5000)],
    conditions: { schedulingMs: 50 },
  });
  const operations = endings.map(({ type, member = 'n1', f = 'echo', ...response }, op): ClientOperation => {
    const [time, line] = [5e9 + op * 1e8, { process: op, op, member, f }];
    const invoked = {
      ...line,
      type: 'invoke',
      time,
      workload: 'echo',
      channel: 'p',
      value: 'a',
      planned: time,
    } as const;
    run.add(invoked);
    if (type === undefined) return { invoked };
    const ended = { ...line, type, time: time + 5e6, ...response };
    run.add(ended);
    return { invoked, ended };
  });
  const context = run.finish().replay();
  return context.channels.map((channel) => check(context, channel, operations))[0];
}

const times = (count: number, ending: Ending): Ending[] => Array.from({ length: count }, () => ending);
const TIMEOUT: Ending = { type: 'info', error: TIMEOUT_ERROR };
const REFUSED: Ending = { type: 'fail', error: 'refused' };
const ECHOED: Ending = { type: 'ok', value: { echo: 'a' } };

describe('answered', () => {
  it.each<readonly [string, string, string, Ending[]]>([
    ['a response', 'valid', 'every member kept responding', [ECHOED]],
    ['requests that stay open', 'unresponsive', '1 member stopped responding', [ECHOED, ...times(5, {})]],
    [
      'an error between timeouts',
      'unresponsive',
      '1 member stopped responding',
      [ECHOED, ...times(3, TIMEOUT), REFUSED, ...times(2, TIMEOUT)],
    ],
    [
      'four errors and five timeouts',
      'unresponsive',
      '1 member stopped responding',
      [...times(4, REFUSED), ...times(5, TIMEOUT)],
    ],
    [
      'five timeouts on two members',
      'refused',
      'no echo request succeeded',
      [...times(3, TIMEOUT), ...times(2, { ...TIMEOUT, member: 'n2' })],
    ],
    [
      'two types of request that fail',
      'refused',
      'no echo or add request succeeded',
      [...times(5, REFUSED), ...times(5, { ...REFUSED, f: 'add' })],
    ],
    [
      'two timeouts',
      'unknown',
      'n2 never responded, but got too few requests to be sure: increase --rate',
      [ECHOED, ...times(2, { ...TIMEOUT, member: 'n2' })],
    ],
    ['five no-ops', 'unknown', 'no echo request succeeded', times(5, { ...REFUSED, value: { nothingToDo: true } })],
    [
      'nothing to request',
      'valid',
      'every member kept responding',
      times(5, { type: 'fail', error: NOTHING_TO_REQUEST }),
    ],
  ])('with %s: %s', (_, outcome, reason, endings) => {
    const result = resultOf(checkResponsiveness, endings);
    expect([outcomeOf(result), result?.reason, result?.judged]).toEqual([outcome, reason, 3]);
  });

  it('cites the last error, and counts a request at the very end of the fault despite the scheduling delay', () => {
    const result = resultOf(checkResponsiveness, [...times(4, REFUSED), { type: 'fail', error: 'busy', member: 'n2' }]);
    expect(result).toMatchObject({
      isLate: true,
      witness: { summary: 'None of 5 echo requests succeeded. The last, to n2: busy.', lines: [{ op: 4 }, { op: 4 }] },
    });
    expect(result?.missing).toBeUndefined();
  });
});

describe('answers', () => {
  const generated = (member: string, id?: string): Ending => ({ type: 'ok', f: 'generate', member, value: { id } });

  it.each<readonly [string, string, true | undefined, Ending[]]>([
    ['valid', 'all 2 responses were correct', undefined, [ECHOED, ECHOED]],
    [
      'valid',
      'all 2 responses were correct',
      undefined,
      [generated('n1', 'x'), generated('n1', 'y'), { ...REFUSED, f: 'generate' }],
    ],
    ['unknown', 'no member responded', undefined, [{}]],
    ['during-fault', '1 of 3 requests failed on running members', true, [ECHOED, REFUSED, ECHOED]],
    ['altered,during-fault', '1 of 2 responses were wrong', undefined, [ECHOED, REFUSED, { type: 'ok' }]],
  ])('is %s: %s', (outcome, reason, isLate, endings) => {
    const result = resultOf(checkResponses, endings);
    expect([outcomeOf(result), result?.reason, result?.isLate]).toEqual([outcome, reason, isLate]);
  });

  it.each<readonly [string, string, number[], Ending[]]>([
    ['altered', 'n1 echoed "b", but "a" was sent.', [0, 0], [{ type: 'ok', value: { echo: 'b' } }]],
    ['malformed', 'n2 returned no id at 5.005 s.', [0, 0], [generated('n2')]],
    [
      'duplicate',
      '"x" was returned twice: by n1 at 5.005 s, and by n2 at 5.105 s.',
      [0, 1, 1],
      [generated('n1', 'x'), generated('n2', 'x')],
    ],
  ])('describes a response that is %s', (form, summary, ops, endings) => {
    expect(resultOf(checkResponses, endings)?.forms).toMatchObject([
      { form, count: 1, witness: { summary, lines: ops.map((op) => ({ op })) } },
    ]);
  });
});

it('checks neither property without a claim', () => {
  expect([checkResponses, checkResponsiveness].map((check) => resultOf(check, [ECHOED], []))).toEqual([
    undefined,
    undefined,
  ]);
});
