import { describe, expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import { aliveUpdateFactory, rosterIndexes } from './member-table.ts';
import { initialMembershipOf, PreformedPeers, PreformedRoundRobin } from './preformed-cluster.ts';

const NAMES = Array.from({ length: 40 }, (_, index) => `n${index + 1}`);
const numbers = rosterIndexes(NAMES);
const all = initialMembershipOf(numbers, aliveUpdateFactory(numbers));

describe('FormedPeers', () => {
  it.each([0, 5, 20, 35])('samples peers uniformly, with %i members removed', (removed) => {
    const peers = new PreformedPeers(all, 'n1', split('peers', removed));
    for (const name of NAMES.slice(1, 1 + removed)) peers.remove(name);
    const counts = new Map<string, number>();
    for (let i = 0; i < 4000; i++) {
      const sample = peers.sample(3, 'n40');
      expect(new Set(sample).size).toBe(3);
      for (const name of sample) counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    expect(peers.count).toBe(39 - removed);
    expect([...counts.keys()].sort()).toEqual(NAMES.slice(1 + removed, -1).sort());
    const expected = 12_000 / (38 - removed);
    for (const count of counts.values()) expect(Math.abs(count - expected)).toBeLessThan(6 * Math.sqrt(expected));
  });

  it('returns all remaining peers if more are requested', () => {
    const peers = new PreformedPeers(all, 'n1', split('peers'));
    for (const name of NAMES.slice(2)) peers.remove(name);
    expect(peers.sample(3)).toEqual(['n2']);
    expect(peers.sample(3, 'n2')).toEqual([]);
    peers.add('n40');
    expect(peers.sample(3).sort()).toEqual(['n2', 'n40']);
  });
});

describe('round-robin in a formed cluster', () => {
  it('visits each peer once per pass, in a different order each pass', () => {
    const turns = new PreformedRoundRobin(all, 'n1');
    const random = split('turns');
    const turn = (): (string | undefined)[] => Array.from({ length: turns.size }, () => turns.next(random));
    const [first, second] = [turn(), turn()];
    expect([...first].sort()).toEqual(NAMES.slice(1).sort());
    expect([...second].sort()).toEqual(NAMES.slice(1).sort());
    expect(second).not.toEqual(first);
  });

  it('skips a removed member until it is added again', () => {
    const turns = new PreformedRoundRobin(all, 'n1');
    const random = split('turns');
    for (const name of NAMES.slice(2)) turns.remove(name);
    expect([turns.next(random), turns.next(random)]).toEqual(['n2', 'n2']);
    turns.remove('n2');
    expect(turns.next(random)).toBeUndefined();
    turns.add('n9');
    expect(turns.next(random)).toBe('n9');
  });
});
