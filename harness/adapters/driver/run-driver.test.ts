/** The driver's part in a start that the controller paces. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { MemberView } from '../../../domain/model/system.ts';
import { serf } from '../../app/subjects/builtin-systems.testkit.ts';
import { toAdapterMember } from '../adapter-member.ts';
import { RunDriver } from './run-driver.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const members = [1, 2, 3, 4, 5].map((number) => ({ name: `n${number}`, address: `127.0.77.${number}` }));

/** All members respond and list each other, except those in `silent`. */
function launchAll(silent: Set<string>, hooks: { form?: () => Promise<void> } = {}) {
  const reports: string[] = [];
  const view = async (name: string): Promise<MemberView> => {
    if (silent.has(name)) throw new Error('refused');
    return Object.fromEntries(members.map((other) => [other.name, silent.has(other.name) ? 'dead' : 'alive']));
  };
  const driver = new RunDriver({
    system: { ...serf, ...hooks, connect: ({ name }) => ({ view: () => view(name), close: () => undefined }) },
    isCustomAdapter: false,
    isPaced: true,
    send(line) {
      if ('report' in line && line.report.type !== 'error')
        reports.push([line.boot, ...Object.values(line.report)].join(' '));
    },
  });
  for (const { name } of members)
    driver.handle({ boot: name, member: { ...toAdapterMember({ members }, name, {}, undefined), isBack: false } });
  return { driver, reports };
}

it('leaves the deadline to the controller, and then names the member that hangs', async () => {
  const { driver, reports } = launchAll(new Set(['n2']));
  await vi.advanceTimersByTimeAsync(75_000);
  expect(reports.splice(0)).toEqual(['n1 progress 4', 'n3 progress 4', 'n4 progress 4', 'n5 progress 4']);
  driver.handle({ boot: 'n1', command: { type: 'start-timeout', afterMs: 70_000 } });
  expect(reports).toEqual([expect.stringMatching(/^n2 failed after 70 s cannot read the view of n2 \(refused\)/)]);
});

it('reports a view that grows as progress, but not one that flaps', async () => {
  const silent = new Set(['n2', 'n3']);
  const { reports } = launchAll(silent);
  for (let flaps = 0; flaps < 6; flaps++) {
    await vi.advanceTimersByTimeAsync(200);
    if (!silent.delete('n3')) silent.add('n3');
  }
  expect(reports.filter((report) => report.startsWith('n1 progress'))).toHaveLength(2);
});

it('calls form only once the slowest member responds', async () => {
  const [silent, form] = [new Set(['n2']), vi.fn(async () => undefined)];
  launchAll(silent, { form });
  await vi.advanceTimersByTimeAsync(200);
  expect(form).not.toHaveBeenCalled();
  silent.clear();
  await vi.advanceTimersByTimeAsync(200);
  expect(form).toHaveBeenCalledOnce();
});
