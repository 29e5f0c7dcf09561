import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, Scenario } from '../common/scenario.testkit.ts';
import { claimsFinalEstimate, findCompleteEpochs } from './aggregate-epochs.ts';
import { AggregateLog } from './aggregate-log.ts';
import { watchEpochs } from './aggregate-watch.ts';

const ESTIMATE = { average: 1, sum: 2, count: 2, max: 1, min: 1, pending: 0, value: 1, weight: 1, part: 1 };

/** n1 runs an epoch from 3 to 5 s. n2 must enter within 500 ms, and run 13 cycles. */
class Epoch extends Scenario {
  constructor(faults: readonly PlannedFault[] = [], rate = 0.01) {
    const settings = { intervalMs: 100, cyclesPerEpoch: 20, entryCycles: 5 };
    const claims = [claim('estimate', { strength: 'probable', rate: () => rate })];
    super({ members: ['n1', 'n2'], channels: [{ name: 'p', role: 'aggregation', settings, claims }], faults });
    this.run('n1');
  }

  enter(member: string, atMs = 3000): this {
    return this.observe(atMs, member, 'p', { kind: 'epoch', epoch: 1, input: 1, part: 1 });
  }

  run(member: string, atMs = 3000, cycles = 20): this {
    return this.enter(member, atMs).observe(5000, member, 'p', { kind: 'estimate', epoch: 1, cycles, ...ESTIMATE });
  }
}

it.each<readonly [string, boolean, () => Epoch]>([
  ['enters just in time', true, () => new Epoch().run('n2', 3500)],
  ['enters late', false, () => new Epoch().run('n2', 3501)],
  ['runs just enough cycles', true, () => new Epoch().run('n2', 3000, 13)],
  ['runs too few cycles', false, () => new Epoch().run('n2', 3000, 12)],
  ['never enters', false, () => new Epoch()],
  ['never finishes', false, () => new Epoch().enter('n2')],
  ['is down throughout', true, () => new Epoch().member('n2', 3000, 'crash').up('n2', 5001)],
  ['crashes during the epoch', false, () => new Epoch().member('n2', 3001, 'crash')],
  ['is paused', false, () => new Epoch().run('n2').member('n2', 4000, 'pause').member('n2', 4100, 'resume')],
  ['runs between two faults', true, () => new Epoch([loss(1000, 3000), loss(5000, 6000)]).run('n2')],
  ['enters during a fault', false, () => new Epoch([loss(1000, 3001)]).run('n2')],
  ['finishes during a fault', false, () => new Epoch([loss(4999, 6000)]).run('n2')],
])('an epoch in which a member %s is complete: %s', (_, isComplete, build) => {
  const run = build().finish();
  const context = run.replay();
  const log = new AggregateLog();
  for (const line of run.lines) if (line.type === 'observe') log.observe(line);
  const found = context.channels.flatMap((channel) => findCompleteEpochs(context, channel, log));
  expect(found).toMatchObject(isComplete ? [{ number: 1, until: 5e9, errorFraction: 0.01 }] : []);
});

it.each<readonly [string, boolean, () => Epoch]>([
  ['there is none', true, () => new Epoch()],
  ['one began as the last fault ended', false, () => new Epoch([loss(1000, 3000)]).run('n2')],
  ['a fault followed it', true, () => new Epoch([loss(6000, 7000)]).run('n2')],
  ['no estimate is claimed', false, () => new Epoch([], 1)],
])('the run waits for a complete epoch if %s: %s', (_, expected, build) => {
  const run = build().phase(10_000, 'heal');
  const context = run.replay();
  const watch = watchEpochs(context);
  for (const line of run.lines) if (line.type === 'observe') watch?.observe(line);
  expect(watch?.isPending(context)).toBe(expected);
});

/** Lines of different members are only roughly in order, so this reads them backwards. */
function completeEpochsOf(run: Scenario) {
  const context = run.replay();
  const log = new AggregateLog();
  for (const line of run.lines.toReversed()) if (line.type === 'observe') log.observe(line);
  return context.channels.flatMap((channel) => findCompleteEpochs(context, channel, log));
}

/** n2 boots and enters the epoch at 1 s, before n1. */
const early = (crashMs: number) =>
  new Epoch().member('n2', 100, 'crash').up('n2', 1000).enter('n2', 1000).member('n2', crashMs, 'crash');

function respond(run: Epoch, atMs: number, exchange: number): Epoch {
  const ids = { epoch: 1, initiator: 'n2', initiatorLife: 1, responder: 'n1', exchange };
  return run.observe(atMs, 'n1', 'p', { kind: 'transfer', ...ids, value: 0, weight: 0, part: 0 });
}

it.each<readonly [string, string[], () => Epoch]>([
  ['boots as the epoch ends', [], () => new Epoch().member('n2', 100, 'crash').up('n2', 5000)],
  ['boots as it enters', ['n1/1', 'n2/2'], () => new Epoch().member('n2', 100, 'crash').up('n2', 3000, 2).run('n2')],
  ['reports after it counts as crashed', ['n1/1'], () => new Epoch().member('n2', 100, 'crash').run('n2')],
  ['crashes as it enters', ['n1/1'], () => early(1000)],
  ['crashes before the other enters', ['n1/1'], () => early(2999)],
  ['crashes as the other enters', [], () => early(3000)],
  ['crashes, and got its last response before', ['n1/1'], () => respond(early(2000), 2999, 1)],
  ['crashes, and gets a response later', [], () => respond(respond(early(2000), 1500, 1), 3000, 2)],
])('if a member %s, the complete epoch has the participants %j', (_, expected, build) => {
  const found = completeEpochsOf(build().finish());
  expect(found.flatMap(({ epoch }) => [...epoch.finals.keys()]).sort()).toEqual(expected);
});

it('an epoch lasts from the last entry to the last estimate, even if the run ends then', () => {
  const run = new Epoch()
    .enter('n2', 3200)
    .observe(5300, 'n2', 'p', { kind: 'estimate', epoch: 1, cycles: 20, ...ESTIMATE });
  expect(completeEpochsOf(run.end(5300))).toMatchObject([{ enteredAt: 3.2e9, until: 5.3e9 }]);
});

it.each([
  [3000, 1],
  [3001, 0],
])('if membership lists all members from %i ms on, %i epochs that begin at 3 s are complete', (atMs, count) => {
  const channels = [
    { name: 'swim', role: 'membership' },
    { name: 'p', role: 'aggregation' },
  ];
  const run = new Scenario({ members: ['n1', 'n2'], channels })
    .mark(0, 'n1', 'n2', 'alive')
    .mark(atMs, 'n2', 'n1', 'alive');
  for (const member of run.members) {
    run.observe(3000, member, 'p', { kind: 'epoch', epoch: 1, input: 1, part: 1 });
    run.observe(5000, member, 'p', { kind: 'estimate', epoch: 1, cycles: 20, ...ESTIMATE });
  }
  const context = run.finish().replay();
  const log = new AggregateLog();
  for (const line of run.lines) if (line.type === 'observe') log.observe(line);
  expect(context.channels.slice(1).flatMap((channel) => findCompleteEpochs(context, channel, log))).toHaveLength(count);
});

it('a final estimate is claimed only if it is guaranteed at the end', () => {
  const claimLists = [[claim('estimate')], [claim('estimate', { beyond: () => 'never' })], []];
  const channels = claimLists.map((claims, index) => ({ name: `p${index}`, role: 'aggregation', claims }));
  const context = new Scenario({ channels }).finish().replay();
  expect(context.channels.map((channel) => claimsFinalEstimate(context, channel))).toEqual([true, false, false]);
});

it('the run stops waiting once the last member has ended the epoch, whatever other protocols run', () => {
  const run = new Epoch().run('n2').phase(10_000, 'heal');
  const replayed = run.replay();
  const others = replayed.channels.map((channel) => ({ ...channel, name: 'q', role: 'map' }));
  const context = { ...replayed, channels: [...others, ...replayed.channels] };
  const watch = watchEpochs(context);
  const pending = run.lines
    .filter((line) => line.type === 'observe')
    .map((line) => {
      watch?.observe(line);
      return watch?.isPending(context);
    });
  expect(pending).toEqual([true, true, true, false]);
});
