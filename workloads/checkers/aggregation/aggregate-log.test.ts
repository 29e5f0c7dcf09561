import { expect, it } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import { AggregateLog } from './aggregate-log.ts';

it('records the first outcome of each set, and the reads that succeeded', () => {
  const run = new TestHistory({ channels: [] });
  for (const f of ['set', 'read', 'other']) {
    for (const type of ['ok', 'fail', 'info'] as const) {
      const op = run.invoke(2, 'n1', 'aggregate', 'p', f, 5);
      run.complete(3, op, type, f).complete(4, op, 'ok', 'again');
    }
  }
  const log = new AggregateLog();
  for (const line of run.lines) if ('op' in line) log.operation(line);
  expect(log.sets.get('n1')).toEqual([
    { value: 5, invokedAt: 2e6, endedAt: 3e6, outcome: 'ok' },
    { value: 5, invokedAt: 2e6, endedAt: 3e6, outcome: 'fail' },
    { value: 5, invokedAt: 2e6, endedAt: Infinity, outcome: 'info' },
  ]);
  expect(log.reads).toMatchObject([{ time: 3e6, member: 'n1', value: 'read' }]);
});
