/**
 * Peers on a sparse random graph, each with four neighbours. Rumor mongering disseminates updates, and anti-entropy
 * replicates a map. Paths are long, so a rumor must be repeated more often than in a full mesh.
 */
import type { Scenario } from '../../domain/model/plans/scenario.ts';

/**
 * The overlay is the union of this many random rings through all peers. Each ring adds two neighbours and keeps the
 * graph connected.
 */
const RINGS = 2;

export const peerToPeer: Scenario = {
  name: 'peer-to-peer',
  summary: 'rumor and anti-entropy on a sparse random overlay, with at most four neighbours per peer',
  nodes: { usual: 12, least: 5, most: 200 },
  timeMs: 30_000,
  protocols: ['rumor', 'anti-entropy'],
  settings: { rumor: { k: 24, maxRounds: 96 } },
  members: (count) => Array.from({ length: count }, (_, i) => `peer-${i + 1}`),
  overlay(members, random) {
    const neighbours = new Map(members.map((member) => [member, new Set<string>()]));
    for (let ring = 0; ring < RINGS; ring++) {
      const order = random.shuffle([...members]);
      order.forEach((member, i) => {
        const next = order[(i + 1) % order.length] ?? member;
        neighbours.get(member)?.add(next);
        neighbours.get(next)?.add(member);
      });
    }
    return [...neighbours].map(([member, knows]) => ({ member, knows: members.filter((name) => knows.has(name)) }));
  },
};
