import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Claim, Exemption, RunEvidence } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { observedExemptions } from './run-evidence.ts';
import { kill, loss, Scenario } from './scenario.testkit.ts';

const cluster = (faults: readonly PlannedFault[] = [], plan: Partial<Plan> = {}) =>
  new Scenario(
    {
      channels: [
        { name: 'p', role: 'membership' },
        { name: 'map', role: 'map' },
      ],
      faults,
    },
    plan,
  );

function exemptionsOf(run: Scenario, extra: Partial<Claim<unknown>>, channel = 0): readonly Exemption[] {
  const context = run.replay();
  return observedExemptions(context, context.channels[channel] as CheckedChannel, claim('accuracy', extra));
}

function evidenceOf(run: Scenario, channel = 0): RunEvidence {
  const seen: RunEvidence[] = [];
  const exemptions: Claim<unknown>['exemptions'] = (_settings, _conditions, evidence) => {
    seen.push(evidence);
    return [];
  };
  exemptionsOf(run, { exemptions }, channel);
  return seen[0] as RunEvidence;
}

describe("a claim's exemptions", () => {
  const MINIMAL = { why: 'documented', fromMs: 100 };
  const returning = (given: unknown) => exemptionsOf(cluster(), { exemptions: () => given as Exemption[] });

  it('are empty by default', () => {
    expect(exemptionsOf(cluster(), {})).toEqual([]);
  });

  it('are returned if they are well-formed', () => {
    const all = [MINIMAL, { ...MINIMAL, untilMs: 200, members: ['n1', 'n3'], writes: { sinceMs: 50 } }];
    expect(returning(all)).toEqual(all);
  });

  it.each([
    { why: 7 },
    { fromMs: '100' },
    { fromMs: Number.NaN },
    { untilMs: null },
    { writes: {} },
    { members: 'n1' },
    { members: ['n1', 'n9'] },
  ])('are rejected with %o', (fields) => {
    expect(() => returning([MINIMAL, { ...MINIMAL, ...fields }])).toThrow('malformed exemption');
  });

  it('must be a list', () => {
    expect(() => returning(MINIMAL)).toThrow(
      'the claim accuracy returned a malformed exemption (given: {"why":"documented","fromMs":100}); return a list of { why, fromMs, untilMs?, members?, writes? }, with members of the plan',
    );
  });
});

describe('the evidence of a run', () => {
  it('has its times and the size of the preloaded data', () => {
    const run = cluster([], { preload: { keys: 3, channels: ['p'] } })
      .phase(12_000, 'final')
      .end(13_000);
    expect(evidenceOf(run)).toMatchObject({ finalAtMs: 12_000, endMs: 13_000, preloadBytes: 1536 });
    expect(evidenceOf(cluster().end(4000))).toMatchObject({ finalAtMs: 4000, endMs: 4000, preloadBytes: 0 });
  });

  it('has the faults that began, in order and with their actual times', () => {
    const faults = [loss(6000, 7000), kill(['n3'], 2000, 3000), loss(8000, 9000)];
    const run = cluster(faults.slice(0, 2), { faults }).member('n3', 2000, 'crash').up('n3', 3500, 1, 2);
    expect(evidenceOf(run.finish()).faults()).toMatchObject([
      { fault: 'kill-n3-2000', atMs: 2000, untilMs: 3500 },
      { fault: 'loss-6000', atMs: 6000, untilMs: 7000, lossRate: 0.5 },
    ]);
  });

  it.each([0, 1])('has the suspicions of the membership protocol in order, for protocol %i', (channel) => {
    const run = cluster()
      .mark(5000, 'n1', 'n2', 'suspect')
      .mark(5500, 'n1', 'n2', 'dead')
      .mark(6000, 'n1', 'n2', 'alive')
      .mark(100, 'n1', 'n3', 'alive')
      .mark(2000, 'n2', 'n3', 'suspect')
      .member('n3', 2500, 'crash')
      .mark(3000, 'n2', 'n3', 'dead')
      .mark(7000, 'n1', 'n3', 'suspect')
      .member('n2', 9000, 'crash');
    expect(evidenceOf(run.finish(), channel).suspicions()).toEqual([
      { observer: 'n2', subject: 'n3', fromMs: 2000, deadAtMs: 3000, untilMs: 9000, status: 'dead', wasUp: false },
      { observer: 'n1', subject: 'n2', fromMs: 5000, deadAtMs: 5500, untilMs: 6000, status: 'dead', wasUp: true },
      { observer: 'n1', subject: 'n3', fromMs: 7000, untilMs: 20_000, status: 'suspect', wasUp: false },
    ]);
  });

  it('has the processes in order, with their leaves and new incarnations', () => {
    const run = cluster().member('n1', 2000, 'leave').member('n1', 3000, 'stop').up('n1', 4000, 2);
    for (const [atMs, incarnation] of [
      [100, 2],
      [200, 2],
      [300, 3],
      [400, 1],
    ] as const)
      run.observe(atMs, 'n2', 'p', { kind: 'status', subject: 'n2', subjectLife: 1, status: 'alive', incarnation });
    const first = { life: 1, fromMs: 0, untilMs: Infinity, renewedAtMs: [] };
    expect(evidenceOf(run.finish()).processes()).toEqual([
      { ...first, member: 'n1', untilMs: 3000, leftAtMs: 2000 },
      { ...first, member: 'n2', renewedAtMs: [300] },
      { ...first, member: 'n3' },
      { ...first, member: 'n1', life: 2, fromMs: 4000 },
    ]);
  });

  it("has the protocol's writes in order, with their outcomes", () => {
    const run = cluster();
    const invoke = (atMs: number, f: string, channel = 'p') =>
      run.invoke(atMs, 'n2', 'register', channel, f, { key: 'k' });
    invoke(4000, 'write');
    run.complete(1100, invoke(1000, 'write'), 'ok').complete(2100, invoke(2000, 'delete'), 'fail');
    run.complete(3100, invoke(3000, 'write'), 'info');
    run.complete(5100, invoke(5000, 'read'), 'ok').complete(6100, invoke(6000, 'write', 'map'), 'ok');
    const write = { member: 'n2', key: 'k', isDelete: false };
    expect(evidenceOf(run.finish()).writes()).toEqual([
      { ...write, fromMs: 1000, untilMs: 1100, outcome: 'ok' },
      { ...write, fromMs: 2000, untilMs: 2100, outcome: 'fail', error: 'refused', isDelete: true },
      { ...write, fromMs: 3000, untilMs: 3100, outcome: 'info', error: 'timeout' },
      { ...write, fromMs: 4000, untilMs: 20_000, outcome: 'info' },
    ]);
  });

  it('has the keys that were stored before the run as writes of the first member', () => {
    const run = cluster([], { systemData: { isCompared: false, writeOnceKeys: 1 } });
    run.view(20_000, 'n2', 1, 'p', 'd', { stored: { writeOnce: 1, preload: 0, wrong: {}, unread: [] } });
    expect(evidenceOf(run.finish()).writes()).toEqual([
      { member: 'n1', key: 'once0', isDelete: false, fromMs: 0, untilMs: 0, outcome: 'ok' },
    ]);
  });

  it('has owners, roles, groups and ghosts', () => {
    const run = cluster()
      .meet()
      .observe(1000, 'n1', 'p', { kind: 'owner', part: 's1', owner: 'n2' })
      .observe(2000, 'n3', 'p', { kind: 'roles', roles: ['leader'] })
      .member('n3', 3000, 'crash');
    const evidence = evidenceOf(run.finish());
    expect(evidence.owners()).toEqual([{ observer: 'n1', shard: 's1', owner: 'n2', atMs: 1000 }]);
    expect(evidence.roles()).toEqual([{ member: 'n3', role: 'leader', fromMs: 2000, untilMs: 3000 }]);
    expect(evidence.groups()).toEqual([['n1', 'n2']]);
    expect(evidence.ghosts()).toEqual(['n3']);
  });
});
