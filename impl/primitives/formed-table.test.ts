import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LastLists, messageBytes } from '../wire/data.ts';
import { everybodyOf } from './formed-cluster.ts';
import { FormedTable } from './formed-table.ts';
import { aliveClaims, numbersOf } from './member-table.ts';
import { DEAD, SUSPECT, type Update } from './membership-order.ts';

const NAMES = Array.from({ length: 40 }, (_, index) => `n${index + 1}`);
const alive = aliveClaims(numbersOf(NAMES));
const all = everybodyOf(numbersOf(NAMES), alive);

describe('the beliefs of a member of a formed cluster', () => {
  const dead: Update = ['n7', 1, 0, DEAD, 'n3'];

  it('knows all others as alive in their first life, and nothing about itself', () => {
    const table = new FormedTable(all, 'n2');
    expect(table.get('n1')).toEqual(['n1', 1, 0, 0]);
    expect(table.get('n2')).toBeUndefined();
    expect(table.get('stranger')).toBeUndefined();
  });

  it('keeps what changed for itself', () => {
    const table = new FormedTable(all, 'n2');
    table.set('n7', dead);
    expect(table.get('n7')).toBe(dead);
    expect(new FormedTable(all, 'n3').get('n7')).toEqual(['n7', 1, 0, 0]);
  });

  it('finds in the state of another member only what is news to it', () => {
    const one = new FormedTable(all, 'n2');
    const other = new FormedTable(all, 'n3');
    one.set('n7', dead);
    const whole = one.listWith(alive('n2', 1, 0));
    expect(whole).toHaveLength(40);
    expect(whole[6]).toBe(dead);
    expect(other.unknownOf(whole)).toEqual([dead]);
    other.set('n7', dead);
    expect(other.unknownOf(whole)).toEqual([]);
    // An accusation against the receiver itself is always news.
    one.set('n3', ['n3', 1, 0, SUSPECT, 'n2']);
    expect(other.unknownOf(one.listWith(alive('n2', 1, 0)))).toEqual([['n3', 1, 0, SUSPECT, 'n2']]);
  });

  it('shows the same as another member with equal beliefs, whoever accused', () => {
    const one = new FormedTable(all, 'n2');
    const other = new FormedTable(all, 'n3');
    const stands = (): string[] => [one.showsAs(alive('n2', 1, 0)), other.showsAs(alive('n3', 1, 0))];
    expect(new Set(stands()).size).toBe(1);
    one.set('n7', dead);
    expect(new Set(stands()).size).toBe(2);
    other.set('n7', ['n7', 1, 0, DEAD, 'n9']);
    expect(new Set(stands()).size).toBe(1);
    expect(one.byName('n2', alive('n2', 1, 0)).map(([name]) => name)).toEqual([...NAMES].sort());
  });

  it('sends what it believed at that moment, and knows its size, whatever changes before and after', () => {
    const change = fc.record({ who: fc.nat(39), incarnation: fc.nat(70_000), isSent: fc.boolean() });
    fc.assert(
      fc.property(fc.array(change, { maxLength: 30 }), (changes) => {
        const table = new FormedTable(all, 'n2');
        const now = [...all.claims];
        const sent: [readonly Update[], Update[]][] = [];
        for (const { who, incarnation, isSent } of changes) {
          const claim: Update = [NAMES[who] as string, 1, incarnation, SUSPECT, 'n9'];
          now[who] = claim;
          if (who !== 1) table.set(claim[0], claim);
          if (isSent) sent.push([table.listWith(now[1] as Update), [...now]]);
        }
        for (const [list, then] of sent) {
          expect(messageBytes({ u: list }, new LastLists())).toBe(messageBytes({ u: then }));
          expect(new FormedTable(all, 'n3').unknownOf(list)).toEqual(then.filter((claim) => claim[3] === SUSPECT));
          expect([...list]).toEqual(then);
        }
      }),
    );
  });
});
