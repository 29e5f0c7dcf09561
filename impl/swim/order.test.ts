import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  ALIVE,
  DEAD,
  LEFT,
  type StatusCode,
  SUSPECT,
  supersedes,
  type Update,
} from '../primitives/membership-order.ts';
import { ProtocolCluster } from '../protocol.testkit.ts';
import { settingsOf } from '../protocol.ts';
import { swimSettings } from './settings.ts';
import { swim } from './swim.ts';

const updateLists = fc.array(
  fc.tuple(
    fc.constantFrom('n2', 'n3', 'n4'),
    fc.integer({ min: 1, max: 3 }),
    fc.integer({ min: 0, max: 3 }),
    fc.constantFrom<StatusCode>(ALIVE, SUSPECT, DEAD, LEFT),
  ),
  { minLength: 1, maxLength: 30 },
);

/** Injects the updates into n1, and returns its final view and its last report about each member, as one string. */
function viewAfter(updates: readonly Update[]): string {
  const channels = [{ protocol: swim, settings: settingsOf(swimSettings, 'quick') }];
  const cluster = new ProtocolCluster({ names: ['n1', 'n2', 'n3', 'n4', 'n5'], channels });
  cluster.start('n1', { seeds: [] });
  for (const update of updates) cluster.inject('n1', 'n5', 1, { k: 'news', i: 0, u: [update] });
  const lastReports = new Map<string, string>();
  for (const { observation } of cluster.seen) {
    if (observation.kind !== 'status') continue;
    const { subject, subjectLife, incarnation, status } = observation;
    lastReports.set(subject, `${subject}/${subjectLife} ${incarnation} ${status}`);
  }
  return `${[...lastReports.values()].sort().join()} ${JSON.stringify(cluster.view('n1'))}`;
}

describe('merging', () => {
  it('is independent of the order and duplication of updates', async () => {
    await fc.assert(
      fc.property(updateLists, fc.iterator(fc.nat()), (updates, keys) => {
        const order = updates.map((update) => ({ one: update, key: keys.next().value as number }));
        const shuffled = order.sort((a, b) => a.key - b.key).map(({ one: update }) => update);
        const expected = viewAfter(updates);
        expect(viewAfter(shuffled)).toBe(expected);
        expect(viewAfter([...updates, ...shuffled])).toBe(expected);
      }),
      { numRuns: 300 },
    );
  });

  it('keeps the update with the highest precedence for each member', async () => {
    await fc.assert(
      fc.property(updateLists, (updates) => {
        const text = viewAfter(updates);
        for (const update of updates) {
          const greatest = updates.filter((u) => u[0] === update[0]).reduce((a, b) => (supersedes(b, a) ? b : a));
          const status = ['alive', 'suspect', 'dead', 'left'][greatest[3]];
          expect(text).toContain(`${update[0]}/${greatest[1]} ${greatest[2]} ${status}`);
        }
      }),
    );
  });
});
