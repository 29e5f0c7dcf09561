import { expect, test } from 'vitest';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { builtinProtocols } from '../../../harness/app/protocol-registry.ts';
import { timeLeft } from '../../../harness/app/text/terminal-text.ts';
import { heartbeatRing } from '../../../harness/test/e2e/heartbeat-ring.testkit.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { exploreFile } from '../explore-file.ts';
import { emptyTally, type FailureGroup, type SearchTally } from '../tally.ts';
import { searchSummary } from './summary.ts';

const plan = planOf('summary', {}, { protocols: ['swim'] });

function group(property: PropertyName, summary: string): FailureGroup {
  return { trial: 1, seed: 'x-1', property, channel: 'swim', shape: summary, summary, count: 2, trials: [1, 2], plan };
}

function summaryOf(
  groups: FailureGroup[],
  all: boolean,
  complete: boolean,
  protocol = 'swim',
  more: Partial<SearchTally> = {},
): string {
  const file = exploreFile({
    hearsay: '0',
    seed: 'x',
    seeds: 4,
    all,
    complete,
    elapsedMs: 1,
    tally: { ...emptyTally(), groups, ...more },
    space: { protocols: [protocol], nodes: [4, 4], timeMs: [1000, 1000], settings: 'quick' },
    shards: [{ index: 1, of: 1 }],
  });
  const byName = new Map(builtinProtocols().byName).set('ring', heartbeatRing());
  return searchSummary(file, ({ property }) => `found/${property}.plan.json`, { ...builtinProtocols(), byName });
}

test('adds --witness to the shrink command if a property was violated in several ways', () => {
  const validity = group('broadcast-safety', 'Validity: n1 never had it.');
  const totality = group('broadcast-safety', 'Totality: n2 never had it.');
  const other = group('refutation', 'n1 went from suspect to alive.');
  const text = summaryOf([validity, totality, other], true, true);
  expect(text).toContain('--property broadcast-safety --witness Validity:\n');
  expect(text).toContain('--property broadcast-safety --witness Totality:\n');
  expect(text).toContain('--property refutation\n');
  // Control: a single kind of violation is unambiguous.
  expect(summaryOf([validity, other], true, true)).not.toContain('--witness');
});

test("shows a protocol's caveat", () => {
  const notes = (name: string) => summaryOf([], true, true, name).match(/^note: .*/gm);
  expect(notes('ring')).toEqual([expect.stringContaining('only a model')]);
  expect(notes('swim')).toBeNull();
});

test('reports why the search stopped early', () => {
  const found = [group('refutation', 'n1 went from suspect to alive.')];
  const extraLines = (groups: FailureGroup[], all: boolean): string[] => {
    const complete = summaryOf(groups, all, true).split('\n');
    return summaryOf(groups, all, false)
      .split('\n')
      .filter((line) => !complete.includes(line));
  };
  expect(extraLines(found, false)).toMatchInlineSnapshot(`
    [
      "stopped at the first failure; --keep-going continues",
    ]
  `);
  expect(extraLines(found, true)).toMatchInlineSnapshot(`
    [
      "the search stopped before all trials were done",
    ]
  `);
  expect(extraLines([], false)).toMatchInlineSnapshot(`
    [
      "the search stopped before all trials were done",
    ]
  `);
});

test("names the faults of a failure's trial as --faults does", () => {
  const faults = [
    { id: 'kill-1', type: 'kill', atMs: 900 },
    { id: 'rollout-1', origin: 'rollout', type: 'add', atMs: 100 },
    { id: 'rollout-2', origin: 'rollout', type: 'remove', atMs: 200 },
    { id: 'clock-behind', type: 'clock-skew', atMs: 950 },
  ] as PlannedFault[];
  const found = group('refutation', 'n1 went from suspect to alive.');
  expect(summaryOf([{ ...found, plan: { ...plan, faults } }], true, true)).toContain(
    '\n  faults in trial 1: rollout, kill, clock-skew\n',
  );
  expect(summaryOf([found], true, true)).toContain('\n  faults in trial 1: none\n');
});

test('accounts for each unknown trial once', () => {
  const unclear = [
    { trial: 3, text: 'convergence: a' },
    { trial: 3, text: 'detection: b' },
    { trial: 7, text: 'convergence: c' },
  ];
  const lines = (unknown: number) => summaryOf([], true, true, 'swim', { unknown, unclear }).match(/^\? .*/gm);
  expect(lines(2)).toEqual(['? trial 3: convergence: a; detection: b', '? trial 7: convergence: c']);
  expect(lines(5)?.at(-1)).toBe('? and 3 more trials');
});

test('shows the last two minutes of a search in seconds', () => {
  expect([-5, 4200, 60_000, 610_000].map(timeLeft)).toEqual(['0 s left', '5 s left', '60 s left', '10 min left']);
});
