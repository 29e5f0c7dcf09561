import { expect, it } from 'vitest';
import { claim } from '../../harness/facts/history.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { findCompleteEpochs } from './aggregate-epochs.ts';
import { AggregateLog } from './aggregate-log.ts';
import { watchEpochs } from './aggregate-watch.ts';
import { loss, Scenario } from './scenario.testkit.ts';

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
  expect(watchEpochs(context)).toBeUndefined();
  const watch = watchEpochs({
    ...context,
    plan: { ...run.plan, closing: { ...run.plan.closing, awaitsCompleteEpoch: true } },
  });
  for (const line of run.lines) if (line.type === 'observe') watch?.observe(line);
  expect(watch?.isPending(context)).toBe(expected);
});
