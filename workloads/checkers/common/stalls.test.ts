/** Each checker of a time bound or a false positive names the stall that explains its violation, and no other. */

import { describe, expect, it } from 'vitest';
import type { CreateChecker } from '../../../domain/facts/checker.ts';
import { claim, MEMBERS, type TestChannel } from '../../../domain/facts/history.testkit.ts';
import { injectorLine, STARVED } from '../../../domain/facts/timeline/injector-load.testkit.ts';
import { discountStalls } from '../../../domain/facts/violations.ts';
import { TIMEOUT_ERROR } from '../../../domain/model/history.ts';
import { formatExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { Bounds, Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { createAggregateChecker } from '../aggregation/aggregate.ts';
import { createFailoverChecker } from '../availability/failover.ts';
import { createFinalAvailabilityChecker } from '../availability/final-availability.ts';
import { createReadinessChecker } from '../availability/readiness.ts';
import { createServiceChecker } from '../availability/service.ts';
import { createBroadcastSafetyChecker } from '../broadcast/broadcast-safety.ts';
import { createConsensusChecker } from '../broadcast/consensus.ts';
import { createDeliveryChecker } from '../broadcast/delivery.ts';
import { createRegisterChecker } from '../data/register.ts';
import { createNodesChecker } from '../maelstrom/nodes.ts';
import { createTransactionsChecker } from '../maelstrom/transactions.ts';
import { createAccuracyChecker } from '../membership/accuracy.ts';
import { createDetectionChecker } from '../membership/detection.ts';
import { createGhostsChecker } from '../membership/ghosts.ts';
import { createGracefulLeaveChecker } from '../membership/graceful-leave.ts';
import { createRefutationChecker } from '../membership/refutation.ts';
import { createReinstatementChecker } from '../membership/reinstatement.ts';
import { createSurvivalChecker } from '../membership/survival.ts';
import { createNoCrashChecker } from '../processes/no-crash.ts';
import { loss, Scenario } from './scenario.testkit.ts';

/** One protocol that claims one property. The heal is at 10 s, and the final reads are at 14 s. */
class Run extends Scenario {
  readonly #create: CreateChecker;
  readonly #property: string;

  constructor(
    create: CreateChecker,
    property: string,
    bounds: Bounds,
    { faults = [], ...channel }: Partial<TestChannel> & { readonly faults?: readonly PlannedFault[] } = {},
  ) {
    super({ channels: [{ name: 'p', role: 'membership', claims: [claim(property)], bounds, ...channel }], faults });
    this.#create = create;
    this.#property = property;
  }

  /** A request to n1. One that times out takes 1 s. */
  request(atMs: number, workload: string, f: string, value: Data, type: 'ok' | 'fail' | 'info', response?: Data): this {
    const op = this.invoke(atMs, 'n1', workload, 'p', f, value);
    if (type !== 'info') return this.complete(atMs + 10, op, type, response);
    return this.add({ type, time: (atMs + 1000) * 1e6, process: op, op, member: 'n1', f, error: TIMEOUT_ERROR });
  }

  owner(atMs: number, owner: string, observers: readonly string[] = MEMBERS): this {
    for (const observer of observers) this.observe(atMs, observer, 'p', { kind: 'owner', part: 'all', owner });
    return this;
  }

  /** A broadcast that only its origin delivers. */
  loseBroadcast(atMs: number, workload: string, sequence = 0): this {
    const op = this.invoke(atMs, 'n1', workload, 'p', 'broadcast', sequence);
    return this.observe(atMs, 'n1', 'p', { kind: 'broadcast', operation: op, sequence })
      .complete(atMs, op, 'ok', { origin: 'n1', life: 1, sequence })
      .observe(atMs, 'n1', 'p', { kind: 'deliver', origin: 'n1', originLife: 1, sequence, value: sequence });
  }

  finalViews(...views: readonly Data[]): this {
    for (const [index, view] of views.entries()) this.view(14_000, `n${index + 1}`, 1, 'p', JSON.stringify(view), view);
    return this;
  }

  get result() {
    return discountStalls(this.finish(14_000).property(this.#create, this.#property));
  }
}

const SURVIVORS = ['n1', 'n2'];
const exit = (cause: 'downed' | 'timeout') => ({ reason: formatExitReason({ cause, detail: '' }) });
const accuracy = (refutationMs: number) => new Run(createAccuracyChecker, 'accuracy', { refutationMs }).meet();
const failover = () =>
  new Run(createFailoverChecker, 'failover', { failoverMs: 2000 }).owner(0, 'n3').member('n3', 1000, 'crash');
const service = (bounds: Bounds, faults: readonly PlannedFault[] = [], crashMs = 1000) =>
  new Run(createServiceChecker, 'service', bounds, { faults }).member('n3', crashMs, 'crash');
const write = (run: Run, atMs: number, type: 'ok' | 'fail' = 'fail') =>
  run.request(atMs, 'register', 'write', { key: 'k', value: atMs }, type);
const node = (property: string) => {
  const claims = [...new Set(['answers', property])].map((name) => claim(name));
  return new Run(createNodesChecker, property, { convergenceMs: 1500 }, { role: 'dissemination', claims });
};
const coverage = () => {
  const claims = [claim('coverage', { strength: 'probable', rate: () => 0 })];
  return new Run(createDeliveryChecker, 'coverage', { deliveryMs: 100 }, { role: 'dissemination', claims });
};

function readiness(): Run {
  const claims = [claim('convergence')];
  const run = new Run(createReadinessChecker, 'readiness', { convergenceMs: 5000 }, { claims }).meet();
  return run.member('n3', 1000, 'crash').event(2000, 'n3', 'up', { isDeployed: true, boot: 2 });
}

function outageFrom(atMs: number): Run {
  const run = new Run(createFinalAvailabilityChecker, 'final-availability', { convergenceMs: 5000 });
  return run.observe(atMs, 'n1', 'p', { kind: 'serves', serves: false, answers: 1 });
}

/** The bound is 1.5 s from the heal. */
function ghost(): Run {
  const run = new Run(
    createGhostsChecker,
    'ghosts',
    { convergenceMs: 1000 },
    { isSystem: true, retentionMs: () => 500 },
  );
  for (const subject of MEMBERS)
    for (const observer of MEMBERS)
      run.observe(1, observer, 'p', { kind: 'entry', id: subject, subject, status: 'alive' });
  const view = { alive: SURVIVORS, suspect: [] };
  run.observe(3000, 'n1', 'p', { kind: 'entry', id: 'n3', subject: 'n3', status: 'dead' });
  run.observe(3000, 'n2', 'p', { kind: 'entry', id: 'n3', subject: 'n3', status: 'removed' });
  return run.member('n3', 2000, 'crash').finalViews(view, view);
}

function undecidedProposal(): Run {
  const run = new Run(createConsensusChecker, 'consensus-termination', { deliveryMs: 5000 }, { role: 'consensus' });
  const operation = run.invoke(100, 'n1', 'consensus', 'p', 'propose', { instance: 1, value: 'a' });
  return run.observe(100, 'n1', 'p', { kind: 'propose', operation, instance: 1 });
}

function unreplicatedWrite(): Run {
  const run = new Run(createRegisterChecker, 'lost-writes', { convergenceMs: 5000 }, { role: 'map', converges: true });
  const operation = run.invoke(100, 'n1', 'register', 'p', 'write', { key: 'k', value: 'a' });
  run.observe(101, 'n1', 'p', { kind: 'apply', key: 'k', version: 'v1', operation });
  return run.complete(102, operation, 'ok', { version: 'v1' }).finalViews({ k: ['v1', 'a'] }, { k: ['v1', 'a'] }, {});
}

function noEpoch(): Run {
  const claims = [claim('estimate', { strength: 'probable', rate: () => 0.01 })];
  const run = new Run(createAggregateChecker, 'estimate', { convergenceMs: 5000 }, { role: 'aggregation', claims });
  return run.request(10, 'aggregate', 'set', 10, 'ok');
}

/** `count` requests end in this way, one every 100 ms from 5 s on. */
function failing(run: Run, type: 'fail' | 'info', count = 5): Run {
  for (let index = 0; index < count; index++) run.request(5000 + 100 * index, 'g-set', 'add', index + 1, type);
  return run;
}
const answeredOnce = () => node('answered').request(100, 'g-set', 'add', 0, 'ok');

type Interval = readonly [fromMs: number, untilMs: number];

describe.each<readonly [violation: string, explains: Interval, doesNot: Interval, build: () => Run]>([
  ['a false positive', [4000, 4800], [1000, 2000], () => accuracy(1000).mark(5000, 'n1', 'n3', 'dead')],
  [
    'a late detection',
    [2000, 4000],
    [6000, 8000],
    () =>
      new Run(createDetectionChecker, 'detection', { detectionMs: 2000 })
        .meet()
        .member('n3', 1000, 'crash')
        .mark(2000, 'n1', 'n3', 'dead')
        .mark(5000, 'n2', 'n3', 'dead'),
  ],
  [
    'a late reinstatement',
    [3000, 5000],
    [7000, 9000],
    () =>
      new Run(createReinstatementChecker, 'reinstatement', { refutationMs: 2000 })
        .meet()
        .mark(2000, 'n2', 'n1', 'dead')
        .mark(6000, 'n2', 'n1', 'alive'),
  ],
  [
    'a member that stays unknown',
    [5000, 9000],
    [1000, 5000],
    () => new Run(createRefutationChecker, 'refutation', { refutationMs: 5000 }).meet(SURVIVORS),
  ],
  [
    'an eviction',
    [3500, 4500],
    [500, 1500],
    () => new Run(createSurvivalChecker, 'survival', { refutationMs: 2000 }).event(5000, 'n3', 'crash', exit('downed')),
  ],
  [
    'a leave that is taken for a crash',
    [5000, 6000],
    [6200, 6900],
    () =>
      new Run(createGracefulLeaveChecker, 'graceful-leave', { detectionMs: 2000 })
        .meet()
        .member('n3', 5000, 'leave')
        .member('n3', 6000, 'stop')
        .mark(7000, 'n1', 'n3', 'dead'),
  ],
  ['a ghost', [11_000, 13_000], [5000, 9000], ghost],
  ['a late failover', [2000, 4000], [6000, 8000], () => failover().owner(5000, 'n2', SURVIVORS)],
  [
    'a failover that its observer does not live to see',
    [2000, 4000],
    [6000, 8000],
    () => failover().owner(1500, 'n2', ['n2']).member('n1', 5000, 'crash'),
  ],
  [
    'a needless failover',
    [6500, 7500],
    [2000, 3000],
    () => new Run(createFailoverChecker, 'needless-failover', { failoverMs: 2000 }).owner(0, 'n3').owner(8000, 'n2'),
  ],
  ['a long final outage', [6000, 10_000], [12_000, 13_000], () => outageFrom(2000)],
  ['a recent final outage', [11_000, 12_000], [2000, 3000], () => outageFrom(12_000)],
  ['a member that is never ready', [6000, 10_000], [12_000, 13_000], readiness],
  [
    'a member that loses its readiness',
    [11_000, 12_000],
    [4000, 5000],
    () => readiness().event(3000, 'n3', 'ready').event(12_000, 'n3', 'unready'),
  ],
  ['a failed write', [3000, 4000], [6000, 7000], () => write(service({ serviceMs: 2000 }), 5000)],
  [
    'a write that fails within the bound of a heal, but after that of a crash',
    [11_000, 12_000],
    [1000, 2000],
    () => write(service({ serviceMs: 2000, backInServiceMs: 8000 }, [], 9000), 13_000),
  ],
  [
    'an undelivered reliable broadcast',
    [5000, 9000],
    [1000, 5000],
    () =>
      new Run(
        createBroadcastSafetyChecker,
        'broadcast-safety',
        { deliveryMs: 5000 },
        { role: 'reliable-broadcast' },
      ).loseBroadcast(100, 'reliable-broadcast'),
  ],
  ['a lost rumor', [4500, 5500], [8000, 9000], () => coverage().loseBroadcast(5000, 'broadcast')],
  ['an undecided proposal', [5000, 9000], [1000, 5000], undecidedProposal],
  ['an unreplicated write', [5000, 9000], [1000, 5000], unreplicatedWrite],
  ['a missing epoch', [5000, 9000], [1000, 5000], noEpoch],
  [
    'a value that a node lacks',
    [11_000, 13_000],
    [5000, 9000],
    () =>
      node('lost-writes')
        .request(100, 'g-set', 'add', 1, 'ok')
        .finalViews({ values: [1] }, { values: [1] }, { values: [] }),
  ],
  ['a node that stops responding', [5000, 6500], [8000, 12_000], () => failing(answeredOnce(), 'info')],
  ['requests that never succeed', [5000, 6500], [8000, 12_000], () => failing(node('answered'), 'fail')],
  ['a failed echo', [4500, 5500], [1000, 2000], () => node('answers').request(5000, 'echo', 'echo', 'a', 'info')],
  [
    'a failed transaction',
    [4500, 5500],
    [1000, 2000],
    () =>
      new Run(createTransactionsChecker, 'availability', {}, { role: 'node' }).request(
        5000,
        'txn-rw-register',
        'txn',
        [['r', 1, null]],
        'info',
      ),
  ],
  [
    'a process that is killed for a timeout',
    [3000, 7000],
    [1000, 2000],
    () => new Run(createNoCrashChecker, 'no-crash', {}).event(9000, 'n3', 'crash', exit('timeout')),
  ],
])('%s', (_, explains, doesNot, build) => {
  it.for<readonly [string, string, Interval, lostMs?: number]>([
    ['unknown', 'that explains it', explains],
    ['invalid', 'at another time', doesNot],
    ['invalid', 'that is too short', explains, 100],
  ])('is %s with a stall %s', ([verdict, _, [fromMs, untilMs], lostMs]) => {
    const { result } = build().stall(fromMs, untilMs, lostMs);
    const stall = verdict === 'unknown' ? expect.stringContaining('the controller stalled') : undefined;
    expect([result.verdict, result.witness?.stall]).toEqual([verdict, stall]);
  });

  it("is unknown only if the packet queue's limit overlaps it", () => {
    const lines = [injectorLine(...explains), injectorLine(...doesNot), injectorLine(...explains, STARVED)];
    expect(lines.map((line) => build().add(line).result.verdict)).toEqual(['unknown', 'invalid', 'invalid']);
  });
});

it.each<readonly [string, () => Run]>([
  ['false positives', () => accuracy(1000).mark(5000, 'n1', 'n3', 'dead').mark(9000, 'n2', 'n3', 'dead')],
  ['lost rumors', () => coverage().loseBroadcast(5000, 'broadcast').loseBroadcast(9000, 'broadcast', 1)],
  ['timeouts', () => failing(answeredOnce(), 'info', 20)],
])('a stall that explains only some %s is no excuse', (_, build) => {
  const { result } = build().stall(4500, 5100);
  expect([result.verdict, result.witness?.stall]).toEqual(['invalid', undefined]);
});

it('a stall does not explain a lost rumor that had its whole bound afterwards', () => {
  const claims = [claim('coverage', { strength: 'probable', rate: () => 0 })];
  const run = new Run(createDeliveryChecker, 'coverage', { deliveryMs: 4000 }, { role: 'dissemination', claims });
  expect(run.loseBroadcast(2000, 'broadcast').stall(4000, 5000).result.verdict).toBe('invalid');
});

it('a stall explains failed writes if mild loss accounts for the others', () => {
  const run = service({ serviceMs: 1000 }, [loss(0, 10_000, 0.001)]).stall(4000, 5000);
  for (let index = 0; index < 20; index++) write(write(run, 5100 + 20 * index), 8000 + 20 * index, 'ok');
  expect(write(run, 9000).result).toMatchObject({ verdict: 'unknown', violations: 20 });
});

it.each([
  [4000, 'valid', 'no false positives in 10 s without severe faults'],
  [5000, 'not-applicable', 'less 5 s of stalls: 9 s, and a suspicion can last 10 s'],
])('a stall of %i ms is no evidence of accuracy: %s', (lostMs, verdict, reason) => {
  const { result } = accuracy(10_000).stall(1000, 1000 + lostMs);
  expect(result).toMatchObject({ verdict, reason: expect.stringContaining(reason) });
});
