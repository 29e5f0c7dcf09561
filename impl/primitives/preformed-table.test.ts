import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ListSizeCache, messageBytes } from '../wire/data.ts';
import { aliveUpdateFactory, rosterIndexes } from './member-table.ts';
import { DEAD, SUSPECT, type Update } from './membership-order.ts';
import { initialMembershipOf } from './preformed-cluster.ts';
import { PreformedTable } from './preformed-table.ts';

const NAMES = Array.from({ length: 40 }, (_, index) => `n${index + 1}`);
const alive = aliveUpdateFactory(rosterIndexes(NAMES));
const all = initialMembershipOf(rosterIndexes(NAMES), alive);

describe('FormedTable', () => {
  const dead: Update = ['n7', 1, 0, DEAD, 'n3'];

  it('starts with all other members alive in their first life, and no entry for itself', () => {
    const table = new PreformedTable(all, 'n2');
    expect(table.get('n1')).toEqual(['n1', 1, 0, 0]);
    expect(table.get('n2')).toBeUndefined();
    expect(table.get('stranger')).toBeUndefined();
  });

  it("does not leak its changes to other members' tables", () => {
    const table = new PreformedTable(all, 'n2');
    table.set('n7', dead);
    expect(table.get('n7')).toBe(dead);
    expect(new PreformedTable(all, 'n3').get('n7')).toEqual(['n7', 1, 0, 0]);
  });

  it("extracts only the unknown updates from another member's full state", () => {
    const table = new PreformedTable(all, 'n2');
    const other = new PreformedTable(all, 'n3');
    table.set('n7', dead);
    const fullState = table.listWith(alive('n2', 1, 0));
    expect(fullState).toHaveLength(40);
    expect(fullState[6]).toBe(dead);
    expect(other.filterUnknown(fullState)).toEqual([dead]);
    other.set('n7', dead);
    expect(other.filterUnknown(fullState)).toEqual([]);
    // A suspicion of the receiver itself always counts as new.
    table.set('n3', ['n3', 1, 0, SUSPECT, 'n2']);
    expect(other.filterUnknown(table.listWith(alive('n2', 1, 0)))).toEqual([['n3', 1, 0, SUSPECT, 'n2']]);
  });

  it('has the same view key as a table with equal statuses, regardless of who reported them', () => {
    const table = new PreformedTable(all, 'n2');
    const other = new PreformedTable(all, 'n3');
    const viewKeys = (): string[] => [table.viewKey(alive('n2', 1, 0)), other.viewKey(alive('n3', 1, 0))];
    expect(new Set(viewKeys()).size).toBe(1);
    table.set('n7', dead);
    expect(new Set(viewKeys()).size).toBe(2);
    other.set('n7', ['n7', 1, 0, DEAD, 'n9']);
    expect(new Set(viewKeys()).size).toBe(1);
    expect(table.byName('n2', alive('n2', 1, 0)).map(([name]) => name)).toEqual([...NAMES].sort());
  });

  it('snapshots its full state and encoded size, unaffected by later changes', async () => {
    const change = fc.record({ who: fc.nat(39), incarnation: fc.nat(70_000), isSent: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 30 }), (changes) => {
        const table = new PreformedTable(all, 'n2');
        const current = [...all.updates];
        const sent: [readonly Update[], Update[]][] = [];
        for (const { who, incarnation, isSent } of changes) {
          const update: Update = [NAMES[who] as string, 1, incarnation, SUSPECT, 'n9'];
          current[who] = update;
          if (who !== 1) table.set(update[0], update);
          if (isSent) sent.push([table.listWith(current[1] as Update), [...current]]);
        }
        for (const [list, snapshot] of sent) {
          expect(messageBytes({ u: list }, new ListSizeCache())).toBe(messageBytes({ u: snapshot }));
          expect(new PreformedTable(all, 'n3').filterUnknown(list)).toEqual(
            snapshot.filter((update) => update[3] === SUSPECT),
          );
          expect([...list]).toEqual(snapshot);
        }
      }),
    );
  });
});
