import { expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import { createNoResponseChecker } from './no-response.ts';

it.each([
  ['no operation gets a response', 5, undefined, ['unknown']],
  ['one of many is refused, which counts as a response', 5, 'fail', []],
  ['too few were sent for a verdict', 4, undefined, []],
] as const)('%s', (_, count, last, expected) => {
  const history = new TestHistory({ channels: [{ name: 'node', role: 'dissemination' }] });
  for (let i = 0; i < count; i++) {
    const op = history.invoke(10 * i, 'n1', 'broadcast', 'node', 'broadcast', i);
    history.complete(10 * i + 5, op, i === count - 1 ? (last ?? 'info') : 'info');
  }
  const results = history.phase(500, 'heal').phase(600, 'final').end(1000).check(createNoResponseChecker);
  expect(results.map(({ verdict }) => verdict)).toEqual(expected);
  for (const { reason } of results) expect(reason).toMatch(/\b5\b.*broadcast/);
});

it.each([
  ['nothing else applies', 1, 'answers', 'completed', 'info'],
  ['one protocol claims the property', 0, 'answered', 'completed', 'info'],
  ['the run was interrupted', 0, 'answers', 'interrupted', 'info'],
  ['one operation succeeded and one failed', 0, 'answers', 'completed', 'ok'],
] as const)('with several timeouts, if %s, there are %i results', (_, count, property, outcome, first) => {
  const claims = [claim('convergence'), claim(property)];
  const history = new TestHistory({
    channels: [
      { name: 'node', role: 'node', claims },
      { name: 'other', role: 'node' },
    ],
  });
  const types = [first, first === 'ok' ? 'fail' : 'info', 'info', 'info', 'info', 'info', 'info'] as const;
  for (const type of types) history.complete(20, history.invoke(10, 'n1', 'echo', 'node', 'echo', null), type);
  expect(history.phase(500, 'heal').phase(600, 'final').end(1000, outcome).check(createNoResponseChecker)).toHaveLength(
    count,
  );
});
