import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { faultFreeConditions, namesOf } from '../../../impl/protocol.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { seedsLeavingTogether, strandedMembers } from './joining.ts';
import { kill, loss, Scenario } from './scenario.testkit.ts';

const planOf = (n: number, faults: readonly PlannedFault[]): Plan =>
  new Scenario({ members: namesOf(n), channels: [], faults }).plan;

describe('stranded members', () => {
  const SEEDS = ['n1', 'n2', 'n3'];
  const wiped = (...targets: string[]) => kill(targets, 1000, 2000, 'without-state');
  const gone = (atMs: number, targets = SEEDS) => kill(targets, atMs, 10_000, 'never');
  /** A join takes 1 s. */
  const stranded = (n: number, faults: readonly PlannedFault[], marginMs = 0) => {
    const targets = (...modes: string[]) =>
      faults.flatMap((fault) => (fault.type === 'kill' && modes.includes(fault.restart) ? fault.targets : []));
    const lost = { livesLost: targets('never', 'without-state'), stayDown: targets('never') };
    return strandedMembers(planOf(n, faults), faultFreeConditions(n, lost), 1000, marginMs);
  };

  it.each<readonly [string, number, PlannedFault[], string[]]>([
    ['all its seeds stay down', 6, [gone(500), wiped('n5')], ['n5']],
    ['it keeps its state', 6, [gone(500), kill(['n5'], 1000, 2000)], []],
    ['one seed survives', 6, [gone(500, ['n1', 'n2']), wiped('n5')], []],
    ['it has just enough time to join', 6, [gone(3000), wiped('n5')], []],
    ['the seeds go down too soon', 6, [gone(2999), wiped('n5')], ['n5']],
    ['loss interrupts the join', 6, [gone(3500), wiped('n5'), loss(2600, 2900)], ['n5']],
    ['the seeds restart during the join', 6, [gone(3500), wiped('n5'), kill(SEEDS, 2600, 2900)], ['n5']],
    ['two find only each other', 6, [gone(500, ['n1', 'n2']), wiped('n3', 'n4')], ['n3', 'n4']],
    ['those two are the entire cluster', 4, [gone(500, ['n1', 'n2']), wiped('n3', 'n4')], []],
    ['the only survivors have no seeds', 5, [gone(500), wiped('n4', 'n5')], ['n4', 'n5']],
    ['it is the only member', 1, [wiped('n1')], []],
  ])('a restart, if %s', (_, n, faults, expected) => {
    expect(stranded(n, faults)).toEqual(expected);
  });

  it('allows a margin on both sides of the join', () => {
    expect([3199, 3200].map((atMs) => stranded(6, [gone(atMs), wiped('n5')], 100))).toEqual([['n5'], []]);
  });
});

describe('seeds that leave together', () => {
  const SEEDS = namesOf(4);
  const replace = (targets: readonly string[], atMs = 2000, untilMs = 3000): PlannedFault => {
    const id = `replace-${atMs}`;
    return { id, type: 'replace', targets, restart: 'without-state', graceMs: 100, atMs, untilMs };
  };
  const remove = (target: string): PlannedFault => ({
    id: 'remove',
    type: 'remove',
    targets: [target],
    graceMs: 100,
    atMs: 500,
    untilMs: 1000,
  });

  it.each<readonly [string, number, PlannedFault[], string[] | undefined]>([
    ['all leave', 5, [replace(SEEDS)], SEEDS],
    ['one stays', 5, [replace(SEEDS.slice(1))], undefined],
    ['there is no other member', 4, [replace(SEEDS)], undefined],
    ['they crash', 5, [kill(SEEDS, 2000, 3000, 'without-state')], undefined],
    ['their leaves overlap', 5, [replace(['n1']), replace(SEEDS.slice(1), 2999, 4000)], SEEDS],
    ['one is back in time', 5, [replace(['n1']), replace(SEEDS.slice(1), 3000, 4000)], undefined],
    ['the only other member was removed', 5, [remove('n5'), replace(SEEDS)], undefined],
    ['a seed was removed', 6, [remove('n1'), replace(namesOf(5).slice(1))], namesOf(5).slice(1)],
  ])('if %s', (_, n, faults, expected) => {
    expect(seedsLeavingTogether(planOf(n, faults))).toEqual(expected);
  });

  it.each([
    [2000, SEEDS],
    [2001, undefined],
  ])('if the only other member starts at %i ms', (startAtMs, expected) => {
    const plan = planOf(4, [replace(SEEDS)]);
    expect(seedsLeavingTogether({ ...plan, members: [...plan.members, { name: 'n5', startAtMs }] })).toEqual(expected);
  });
});
