import { expect, test } from 'vitest';
import { callCli } from '../call-cli.testkit.ts';
import { KINDS } from './list-catalogue.ts';

const listJson = async (...names: string[]) => JSON.parse((await callCli('list', ...names, '--json')).stdout);
const tooWide = (text: string): string[] => text.split('\n').filter((line) => line.length > 100);

test.each(KINDS)('list %s shows that kind alone, and each of its names can be explained', async (kind) => {
  const [all, picked] = [await listJson(), await listJson(kind)];
  expect(KINDS.filter((each) => picked[each].length > 0)).toEqual([kind]);
  expect(picked[kind]).toEqual(all[kind]);
  const names: string[] = all[kind].map((entry: { name?: string; type?: string }) => entry.name ?? entry.type);
  const [overview, details] = [await callCli('list', kind), await callCli('list', ...names)];
  for (const name of names) {
    expect(overview.stdout).toMatch(new RegExp(`^ *${name}[ :]`, 'm'));
    expect(details.stdout).toMatch(new RegExp(`^(--)?${name}[ :]`, 'm'));
  }
  expect(tooWide(overview.stdout + details.stdout)).toEqual([]);
});

test('the index fits 100 columns', async () => {
  expect(tooWide((await callCli('list')).stdout)).toEqual([]);
});

test("a fault's entry has the window that a plan gives it", async () => {
  const { faults } = JSON.parse((await callCli('nemesis', '--kill', '--time', '100s', '--plan-only')).stdout);
  const window = `${faults[0].atMs / 1000}-${faults[0].untilMs / 1000}%`;
  expect((await callCli('list', 'kill')).stdout).toContain(`default window: ${window} of --time`);
});

test('and the window that it has for a real system', async () => {
  const flags = ['--system', 'serf', '--byzantine', '1', '--time', '100s', '--plan-only'];
  const { faults } = JSON.parse((await callCli('nemesis', ...flags)).stdout);
  const window = `${faults[0].atMs / 1000}-${faults[0].untilMs / 1000}%`;
  expect((await callCli('list', 'byzantine')).stdout).toContain(`a real system: ${window}`);
});
