import { expect, test, vi } from 'vitest';
import type { ControllerCommand } from '../../clusters/common/control.ts';
import { OperationScheduler } from './operation-scheduler.ts';

const [MS, HOUR] = [1e6, 3600e9];

function started() {
  const events: string[] = [];
  const sentAt = new Map<number, number>();
  const scheduler = new OperationScheduler(
    { handle: ({ boot, command }) => void events.push(`${boot} ${command?.type === 'operation' && command.value}`) },
    (message) => {
      if (!('report' in message) || !('id' in message.report)) return;
      events.push(`${message.report.type} ${message.report.id}`);
      if (message.report.type === 'sent') sentAt.set(message.report.id, message.report.time);
    },
  );
  const handle = (command: ControllerCommand): void => scheduler.handle('n1/1/1', command);
  handle({ type: 'start', originNs: String(process.hrtime.bigint()), originWallMs: 0, seeds: [] });
  const schedule = (id: number, at: number): void =>
    handle({ type: 'schedule', operations: [{ id, at, channel: 'c', f: 'broadcast', value: `v${id}` }] });
  return { events, sentAt, handle, schedule };
}

test('operations are sent by time, never early, and without waiting for responses', async () => {
  const { events, sentAt, schedule } = started();
  schedule(1, 30 * MS);
  schedule(2, 10 * MS);
  await vi.waitUntil(() => sentAt.size === 2, { timeout: 30_000 });
  expect(events).toEqual(['sent 2', 'n1/1/1 v2', 'sent 1', 'n1/1/1 v1']);
  expect(sentAt.get(2)).toBeGreaterThanOrEqual(10 * MS);
  expect(sentAt.get(1)).toBeGreaterThanOrEqual(30 * MS);
});

test('a withdrawn operation is not sent, and later ones are', async () => {
  const { events, sentAt, schedule, handle } = started();
  schedule(1, 0);
  handle({ type: 'withdraw' });
  schedule(2, MS);
  await vi.waitUntil(() => sentAt.has(2), { timeout: 30_000 });
  expect(events).toEqual(['unsent 1', 'sent 2', 'n1/1/1 v2']);
});

test('a process that has exited gets no operation', () => {
  const { events, schedule, handle } = started();
  schedule(1, HOUR);
  handle({ type: 'stop' });
  schedule(2, 0);
  expect(events).toEqual(['unsent 1', 'unsent 2']);
});
