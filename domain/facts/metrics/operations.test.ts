import { expect, it } from 'vitest';
import { TestHistory } from '../history.testkit.ts';
import { measureOperations } from './operations.ts';
import { reportedFor } from './sink.testkit.ts';

const NO_FAULT = { impaired_operations_share: 'no fault was injected', impaired_ms: 'no fault was injected' };
const NONE_RUNNING = { running_ok_share: 'no operation ended on a running member' };

it('counts all outcomes, and times the operations on running members that ended as ok or info', () => {
  const history = new TestHistory({ channels: [] }).member('n3', 50, 'crash');
  const send = (workload: string, member: string, ms: number, type: 'ok' | 'fail' | 'info', nothingToDo = false) =>
    history.complete(100 + ms, history.invoke(100, member, workload, 'p', 'read', null), type, { nothingToDo });
  for (const ms of [10, 20]) send('a', 'n1', ms, 'ok');
  send('a', 'n1', 30, 'fail');
  send('a', 'n1', 40, 'fail', true);
  send('b', 'n1', 50, 'info');
  for (const ms of [60, 70, 80]) send('b', 'n3', ms, 'info');
  history.invoke(100, 'n1', 'open', 'p', 'read', null);
  const outcomes = (scope: string, ok: number, fail: number, info: number, all: number) =>
    Object.entries({ ok, fail, info }).flatMap(([type, count]) => [
      [`${scope}operations_${type}`, count],
      [`${scope}operations_${type}_share`, count / all],
    ]);
  expect(reportedFor(history, measureOperations)).toEqual({
    samples: { 'a/operation_ms': [10, 20], 'b/operation_ms': [[50, Infinity]] },
    values: {
      ...Object.fromEntries([
        ...outcomes('', 2, 2, 4, 8),
        ...outcomes('a/', 2, 2, 0, 4),
        ...outcomes('b/', 0, 0, 4, 4),
      ]),
      running_ok_share: 2 / 5,
    },
    notDue: NO_FAULT,
  });
});

it('is not due without operations, and unmeasured if none ended', () => {
  const history = new TestHistory({ channels: [] });
  const keys = ['ok', 'fail', 'info'].flatMap((type) => [`operations_${type}`, `operations_${type}_share`]);
  const unsent = Object.fromEntries(
    ['operation_ms', 'send_delay_ms', 'carried_share', ...keys].map((key) => [key, 'no operation was sent']),
  );
  expect(reportedFor(history, measureOperations).notDue).toEqual({ ...NO_FAULT, ...NONE_RUNNING, ...unsent });
  history.invoke(100, 'n1', 'a', 'p', 'read', null);
  const notDue = { ...NO_FAULT, ...NONE_RUNNING };
  expect(reportedFor(history, measureOperations)).toEqual({ samples: {}, values: {}, notDue });
});
