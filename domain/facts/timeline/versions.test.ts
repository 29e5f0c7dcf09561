import { expect, test } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { fold, MS, RESTART, span, TimelineFixture } from './timeline.testkit.ts';

const UPGRADE = { ...RESTART, id: 'upgrade', version: 'new', atMs: 100 } as PlannedFault;
const ROLLBACK = { ...RESTART, id: 'rollback', version: 'old', atMs: 300 } as PlannedFault;
const PANIC = { reason: 'unexpected: panic' };

const stopped = () => new TimelineFixture([ROLLBACK, UPGRADE]).event(150, 'stop');
const processesOf = (history: TimelineFixture) => fold(history).versions.processes.get('n1');

test('a process keeps its version until it exits, and a failed start has that of the latest fault', () => {
  const history = stopped()
    .add({ type: 'member', time: 200 * MS, member: 'n1', life: 1, event: 'up', version: 'new' })
    .event(350, 'crash', PANIC)
    .event(400, 'crash', PANIC);
  expect(processesOf(history)).toEqual([
    { version: 'old', ...span(0, 150), isFailedStart: false },
    { version: 'new', ...span(200, 350), isFailedStart: false },
    { version: 'old', ...span(400, 400), isFailedStart: true },
  ]);
});

test('a start fails only if the process exits by itself', () => {
  expect(processesOf(stopped().event(200, 'crash', PANIC))?.[1]).toMatchObject({ version: 'new', isFailedStart: true });
  expect(processesOf(stopped().event(200, 'crash', { reason: 'SIGKILL' }))).toHaveLength(1);
});
