/** What the planner refuses, and what the run then does with members that are down, removed or upgraded. */
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { describeImpliedVictims } from '../../../domain/model/plans/step-victims.ts';
import { stepsByFault } from '../../../domain/model/plans/steps.ts';
import type { AnyDeclaration, AnyProtocol } from '../../../impl/protocol.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { containsLink } from '../../../nemesis/contract/fault.ts';
import { isStale, runsCopies } from '../../../nemesis/copies.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { resolveCall } from '../../library/resolve-options.ts';
import { prepareRun } from '../../library/run.ts';
import type { Step } from '../../library/types.ts';
import { shortWindows } from '../../plan/check-windows.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { parsePlan } from '../../plan/read-plan.ts';
import { failuresOf, propertyOf, requestOf, runOnSim, type SimScenario } from '../e2e/scenario.testkit.ts';
import { planOfSteps } from './steps.testkit.ts';

function runPlan(plan: Plan, scenario: SimScenario = {}) {
  const lines: HistoryLine[] = [];
  const { properties } = runOnSim(plan, { ...scenario, record: (line) => lines.push(line) });
  const healedAt = lines.flatMap((line) => (line.type === 'phase' && line.phase === 'heal' ? line.time : []))[0] ?? 0;
  const starts = lines.flatMap((line) =>
    line.type === 'member' && line.event === 'up' && line.time < healedAt ? line : [],
  );
  const returned = starts.filter(({ time }) => time > 1e9);
  return { failures: failuresOf(properties), steps: propertyOf(properties, 'steps'), returned, healedAt, lines };
}
const run = (steps: unknown) => runPlan(planOfSteps(steps));
const planFor = (subject: AnyDeclaration, steps: unknown) =>
  makePlan(requestOf('1', {}, { steps: parseSteps(steps), nodes: 5, protocols: [subject.name] }), {
    ...PLAN_CATALOG,
    protocols: [subject],
  });
const failing = (until: string, more = {}) => ({ until, within: '20s', onTimeout: 'fail', ...more });

describe('whichever choices the seed makes', () => {
  it.each<[unknown[], string]>([
    [[{ remove: 'n2' }, { kill: 'n2', for: '2s' }], 'has removed this member (given: n2)'],
    [[{ remove: 'n2' }, { pause: ['n1', 'n2'] }], 'has removed this member (given: n2)'],
    [[{ remove: 'one', as: 'v' }, { restart: 'v' }], 'has removed this member (given: v)'],
    [[{ kill: 'n2', permanent: true }, { partition: { between: ['n1', 'n2'] } }], 'has removed'],
    [[{ oneOf: [{ remove: 'n2' }, 'check'] }, { kill: 'n2' }], 'has removed'],
    [[{ repeat: 2, steps: [{ remove: 'n2' }] }], 'has removed'],
    [[{ together: [{ remove: 'n2' }, { sleep: '1s' }] }, { kill: 'n2' }], 'has removed'],
    [[{ remove: 'n2' }, { until: 'ready', of: 'n2' }], 'has removed'],
    [[{ oneOf: ['add', 'check'] }, { kill: 'n6' }], 'unknown target'],
    [[{ repeat: 5, steps: [{ remove: 'one' }] }], 'the last member'],
    [[{ remove: 2 }, { kill: 4 }], 'among the 3 members'],
    [[{ remove: 3 }, { kill: 'minority' }], 'among the 2 members'],
    [[{ remove: 3 }, { partition: 'bridge' }], 'the 2 members left'],
    [[{ kill: 'n1 except n1' }], 'cannot be chosen'],
    [[{ kill: 'n1' }, { leave: 'n1' }], 'only running members'],
    [[{ kill: 'one' }, 'rollout'], 'a rollout waits'],
    [[{ kill: 'n1' }, { until: 'ready', of: 'n1' }], 'needs running members'],
    [[{ pause: 'all' }, { until: 'converged' }], 'needs running members'],
    [[{ kill: 'all' }, { until: 'ready' }], 'needs running members'],
    [[{ kill: 'all' }, { until: 'detected' }], 'needs running members'],
    [[{ loss: '10%' }, { until: 'detected' }], 'no victim'],
    [[{ kill: 'one', for: '1s' }, { until: 'detected' }], 'is over'],
    [['add', { until: 'detected' }], 'is over'],
    [[{ kill: 'n1' }, { together: [{ kill: 'n2', for: '9s' }, { until: 'detected' }] }], 'two faults'],
    [[{ kill: 'one' }, { heal: 'n1' }], 'no active fault names'],
    [[{ partition: ['n1', 'n2'] }, { heal: 'n1' }], 'without the other victims'],
    [[{ kill: ['n1', 'n2'] }, { restart: 'n1' }, 'check'], 'add heal'],
    [[{ upgrade: 'n1' }, { rollback: 'n2' }], 'no member to roll back'],
  ])('%j is refused', (steps, what) => {
    for (const seed of '1234') expect(() => planOfSteps(steps, { seed })).toThrow(what);
  });

  it.each<[unknown[]]>([
    [[{ repeat: 2, steps: [{ inTurn: [{ remove: 'n2' }, { remove: 'n3' }] }] }]],
    [[{ repeat: 20, steps: [{ inTurn: ['add', { remove: 'one' }] }] }]],
    [[{ repeat: 3, steps: [{ add: 1, as: 'guest' }, { remove: 'guest' }] }, 'rollout']],
    [[{ together: [[{ sleep: '5s' }, { remove: 'n2' }], { kill: 'n2', for: '1s' }] }]],
    [[{ kill: 'n1' }, { together: [[{ sleep: '1s' }, 'heal'], { until: 'ready', of: 'n1' }] }]],
    [[{ remove: 'n2' }, { until: 'detected' }, { kill: 'all except n2' }]],
    [[{ kill: 'all' }, { restart: 'one' }, { until: 'ready' }]],
    [
      [
        {
          repeat: 500,
          steps: [
            {
              oneOf: [
                { kill: 'one', as: 'v' },
                { stop: 2, as: 'v' },
              ],
            },
            { restart: 'v' },
            'check',
          ],
        },
      ],
    ],
  ])('%j is accepted', (steps) => {
    for (const seed of '12') expect(planOfSteps(steps, { seed }).faults).not.toEqual([]);
  });
});

describe('a member that is down', () => {
  it.each<[unknown[], string[]]>([
    [[{ kill: 'n1' }, { sleep: '5s' }, { restart: 'n1' }, 'check'], ['n1']],
    [[{ leave: 'n2', as: 'v' }, { sleep: '2s' }, { restart: 'v' }, 'check'], ['n2']],
    [[{ stop: ['n1', 'n2'] }, { restart: 'n2' }], ['n2']],
    [
      [{ kill: 'all' }, { restart: 'n4' }, { heal: 'n1' }],
      ['n4', 'n1'],
    ],
    [[{ together: [[{ sleep: '2s' }, { restart: 'n3' }], { kill: ['n2', 'n3'] }] }], ['n3']],
    [
      [{ kill: 'n1' }, { kill: 'n2' }, { partition: 'n1' }, { sleep: '3s' }, { heal: 'n1' }, failing('converged')],
      ['n1'],
    ],
    [[{ kill: 'n1' }, { stop: 'n1', for: '1s', restartWithoutState: true }], []],
  ])('returns in %j: %j', async (steps, names) => {
    const plan = await parsePlan(planText(planOfSteps([...steps, { sleep: '3s' }])), 'plan.json', PLAN_CATALOG);
    const { returned, failures } = runPlan(plan);
    expect(returned.map(({ member }) => member)).toEqual(names);
    expect(failures).toEqual([]);
  });

  it('returns with restart: all, whoever it is', () => {
    const { returned, failures } = run([{ kill: 2 }, { until: 'detected' }, { restart: 'all' }, 'check']);
    expect([returned.length, failures]).toEqual([5, []]);
  });
});

async function runUpgrade(steps: Step[], protocol = 'swim') {
  const upgradeTo = 'swim.retransmitMultiplier=5';
  const options = { protocol, cluster: 'sim', members: 5, steps, upgradeTo, seed: '1' } as const;
  return runPlan((await prepareRun(await resolveCall({ kind: 'run', adapter: undefined, options }, undefined))).plan);
}

it.each<[Step[], number]>([
  [[{ upgrade: 'all' }], 1],
  [[{ upgrade: 2 }], 0],
  [[{ partition: 'n1' }, { upgrade: 'all' }, 'heal'], 0],
])('%j has %s checkpoints of its own while versions are mixed', async (steps, count) => {
  const { lines, failures } = await runUpgrade([...steps, 'check'], 'swim,rumor');
  const checkpoints = lines.filter((line) => line.type === 'step' && (line.checkpoint?.expected ?? 0) > 0);
  expect([checkpoints.length, failures]).toEqual([count, []]);
});

it.each<[Step[], string | undefined]>([
  [[{ upgrade: 'all' }], 'new'],
  [[{ rollout: true }], 'new'],
  [[{ upgrade: 'all except n1' }, { remove: 'n1' }], 'new'],
  [[{ upgrade: 4 }], undefined],
  [[{ upgrade: 'all' }, { rollback: 'all' }], undefined],
])('after %j, an added member has the version %s', async (before, version) => {
  const { returned, failures } = await runUpgrade([...before, { add: 1 }, 'check']);
  expect([returned.at(-1)?.member, returned.at(-1)?.version, failures]).toEqual(['n6', version, []]);
});

it("a check waits for the load's open operations, which could still change the data", () => {
  const handle: AnyProtocol['handle'] = (state, event, ctx) => {
    if (event.type === 'operation') return ctx.setTimer(1500, { held: event });
    const held = event.type === 'timer' ? (event.timer as { held?: typeof event } | null)?.held : undefined;
    (rumor as AnyProtocol).handle(state, held ?? event, ctx);
  };
  const plan = planOfSteps([{ sleep: '2s' }, 'check'], { protocols: ['rumor'] });
  const { lines } = runPlan(plan, { swap: { rumor: { ...rumor, handle } as AnyProtocol } });
  const end = lines.findLastIndex((line) => line.type === 'step' && line.kind === 'check' && line.event === 'end');
  const before = lines.slice(0, end);
  const completed = new Set(before.flatMap((line) => (line.type === 'ok' ? line.op : [])));
  const sent = before.flatMap((line) => (line.type === 'invoke' && !line.isCheck ? line.op : []));
  expect([sent.length > 0, sent.filter((op) => !completed.has(op))]).toEqual([true, []]);
});

it.each<[string, unknown]>([
  ['check', 'check'],
  ['wait', failing('converged')],
  ['wait', failing('ready')],
])('a %s, %j, ends after the restart if a kill takes longer than its fault', (kind, step) => {
  const tamper: SimScenario['tamper'] = (cluster) => {
    const kill = cluster.kill.bind(cluster);
    cluster.kill = (member) => cluster.at(cluster.now() + 3e9, () => kill(member));
  };
  const { lines, returned } = runPlan(planOfSteps([{ kill: 'n3', for: '100ms' }, step, { sleep: '20s' }]), { tamper });
  const ends = lines.filter((line) => line.type === 'step').filter((one) => one.kind === kind && one.event === 'end');
  expect(returned.map(({ member }) => member)).toEqual(['n3']);
  expect(ends.at(-1)?.time).toBeGreaterThanOrEqual(returned[0]?.time ?? Infinity);
});

describe('a wait', () => {
  /** With `failsOver`, the first member that is not dead leads. Otherwise n1 always does. */
  function electing(failsOver: boolean): AnyProtocol {
    const dead = new WeakMap<object, Set<string>>();
    const handle: AnyProtocol['handle'] = (state, event, ctx) => {
      const own = dead.get(state as object) ?? new Set();
      dead.set(state as object, own);
      const emit: typeof ctx.emit = (line) => {
        ctx.emit(line);
        if (line.kind !== 'status') return;
        own[line.status === 'dead' && failsOver ? 'add' : 'delete'](line.subject);
        ctx.emit({
          kind: 'roles',
          roles: ['n1', 'n2', 'n3'].find((name) => !own.has(name)) === ctx.self ? ['leader'] : [],
        });
      };
      swim.handle(state, event, { ...ctx, emit });
    };
    return { ...swim, memberRoles: { leader: 'leads' }, handle };
  }
  const verdictOf = (protocol: AnyProtocol, steps: unknown) =>
    runPlan(planFor(protocol, steps), { swap: { swim: protocol } }).steps.verdict;
  const cut = { partition: 'leader', for: '20s' };

  it.each<[unknown[]]>([
    [[{ together: [cut, failing('new leader')] }]],
    [[{ together: [failing('new leader'), [{ sleep: '2s' }, cut]] }]],
    [
      [
        {
          together: [
            { oneOf: [cut, { pause: 'leader', for: '20s' }] },
            { together: [failing('new leader'), { sleep: '1s' }] },
          ],
        },
      ],
    ],
    [[{ partition: 'leader' }, { together: [failing('new leader'), { loss: '1%', for: '2s' }] }]],
  ])('for a new leader in %j tells a failover from none', (steps) => {
    expect([true, false].map((failsOver) => verdictOf(electing(failsOver), steps))).toEqual(['valid', 'invalid']);
  });

  it.each([
    ['20s', 'valid'],
    ['50ms', 'invalid'],
  ])('for the detection of a crash beside it, within %s, is %s', (within, verdict) => {
    const beside = { together: [{ kill: 'one', for: '20s' }, failing('detected', { within })] };
    expect(run([{ repeat: 2, steps: [beside, 'check'] }]).steps.verdict).toBe(verdict);
  });

  it('is refused without a fault to follow, or a claim to compare by', () => {
    expect(() => planFor(electing(true), [{ until: 'new leader' }, 'kill'])).toThrow('no fault comes before');
    expect(() => planOfSteps([{ until: 'converged' }], { protocols: ['rumor'] })).toThrow('claim no convergence');
  });

  it('does not succeed without a claim if it may time out', () => {
    const plan = planOfSteps([{ until: 'converged', onTimeout: 'continue' }], { protocols: ['rumor'] });
    expect(runPlan(plan).steps.reason).toContain('1 wait timed out');
  });

  it.each(['ready', 'converged', 'detected', 'leader'])('until %s is unknown at once if no member runs', (until) => {
    const protocol = electing(true);
    const plan = planFor(protocol, [{ pause: 2 }, { pause: 3 }, failing(until)]);
    const { steps, healedAt } = runPlan(plan, { swap: { swim: protocol } });
    expect([steps.verdict, healedAt < 10e9]).toEqual(['unknown', true]);
  });

  it('finds no convergence in the data of a single member', () => {
    const plan = planOfSteps([{ kill: 'all except n1' }, failing('converged')], { protocols: ['anti-entropy'] });
    expect(runPlan(plan).steps).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('only one') });
  });

  it('detects no member that nobody knew', () => {
    const { steps } = run([{ together: [[{ sleep: '60s' }, 'add'], failing('detected', { of: 'n6' })] }]);
    expect(steps).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('ever listed n6') });
  });
});

it('pauses a member that is still starting', () => {
  expect(run([{ restart: 'n5' }, { pause: ['n4', 'n5'], for: '2s' }]).failures).toEqual([]);
});

it('does not wait for a member that another branch has removed', () => {
  const { steps, healedAt } = run([{ together: [{ remove: 'n2' }, [{ sleep: '2s' }, { kill: 'n2' }]] }]);
  expect([steps.verdict, healedAt < 10e9]).toEqual(['unknown', true]);
});

it.each<[Step, object[]]>([
  [{ partition: { to: 'n1' } }, [{ from: ['n2', 'n3', 'n4', 'n5', 'n6'], to: ['n1'] }]],
  [{ partition: { from: 'one', to: 'n1' } }, [{ from: ['n2', 'n3', 'n4', 'n5', 'n6'], to: ['n1'] }]],
  [{ loss: '10%', from: 'n1', to: 'n2' }, [{ from: ['n1'], to: ['n2'] }]],
])('plans only the links that %j can hit', (step, links) => {
  const [fault] = planOfSteps([step, 'add']).faults;
  expect(fault?.cuts ?? fault?.links).toEqual(links);
});

it.each<[unknown[], number]>([
  [[{ repeat: 5, steps: [{ kill: 'one', for: '1s' }, 'check'] }], 1],
  [[{ kill: 'one' }, { sleep: '1s' }, 'heal'], 1],
  [
    [
      { kill: 'one', for: '1s' },
      { kill: 'one', for: '60s' },
    ],
    0,
  ],
  [[{ kill: 'one' }, { until: 'detected' }, 'heal'], 0],
  [[{ restart: 'one' }], 0],
])('%j has %d warnings about crashes too short to detect', (steps, count) => {
  expect(shortWindows(planOfSteps(steps), PLAN_CATALOG.protocols, 'sim')).toHaveLength(count);
});

it('says how many members a step hits where its words do not', () => {
  const { steps } = planFor({ ...swim, memberRoles: { follower: 'follows' } }, [
    { partition: 'follower' },
    'kill',
    { pause: 'one' },
    { stop: 'all follower' },
  ]);
  expect(describeImpliedVictims(steps)).toEqual(['partition follower hits one follower', 'kill hits one member']);
});

it.each([
  [{ partition: '2' }, 12],
  [{ partition: '20%' }, 8],
  [{ loss: '30% at all' }, 20],
])('%j hits %d links as a flag too', async (fault, count) => {
  const options = { protocol: 'swim', cluster: 'sim', members: 5, seed: '1', ...fault } as const;
  const { plan } = await prepareRun(await resolveCall({ kind: 'run', adapter: undefined, options }, undefined));
  const [names, links] = [plan.members.map(({ name }) => name), plan.faults[0]?.cuts ?? plan.faults[0]?.links ?? []];
  expect(names.flatMap((a) => names.filter((b) => a !== b && containsLink(links, a, b)))).toHaveLength(count);
});

describe('for a real system', () => {
  const systemWith = (client: object) =>
    ({ ...swim, name: 'svc', connect: () => ({ close() {}, ...client }) }) as unknown as AnyDeclaration;
  const system = systemWith({});

  it.each([{ leave: 'one' }, { remove: 'n3', keepRunning: true }])('%j needs a client that can leave', (step) => {
    expect(() => planFor(system, [step])).toThrow('cannot leave');
    expect(planFor(systemWith({ leave() {} }), [step]).faults).toHaveLength(1);
  });

  it('churn has leaves only for a client that can leave', () => {
    const leaves = (subject: AnyDeclaration) =>
      planFor(subject, [{ churn: '30/min', for: '60s' }]).faults.some(({ type }) => type === 'leave');
    expect([system, systemWith({ leave() {} })].map(leaves)).toEqual([false, true]);
  });

  it('a stale restart gets its copy when its step begins, however long the waits before it took', () => {
    const steps = [{ kill: 'n2' }, { until: 'detected' }, 'heal', { byzantine: 'n1:stale', for: '4s' }];
    const planned = planFor(system, steps);
    const faults = planned.faults.map((fault) => (isStale(fault) ? { ...fault, channel: 'swim' } : fault));
    const times: number[] = [];
    runOnSim(
      { ...planOfSteps(['check']), steps: planned.steps, faults },
      {
        tamper: (cluster) => Object.assign(cluster, { saveDirectory: () => times.push(cluster.now()) }),
        record: (line) => line.type === 'fault' && line.kind === 'stale' && times.push(line.time),
      },
    );
    const [savedAt = 0, restartedAt = 0] = times;
    expect((restartedAt - savedAt) / 1e9).toBeCloseTo(2, 2);
  });

  it('tcpFault takes links, but no direction', () => {
    expect(() => planFor(system, [{ tcpFault: 'reset', from: 'n1', to: 'n2', for: '1s' }])).toThrow('between');
    expect(() => planFor(system, [{ tcpFault: 'reset', to: 'n2', for: '1s' }])).toThrow('write at');
    expect(planFor(system, [{ tcpFault: 'reset', between: ['n1', 'n2'], for: '1s' }]).faults).toHaveLength(1);
  });

  it.each(['halves', 'one', 'n1', 'n2,n3'])('partition: %s has twins and originals on different sides', (partition) => {
    const twin = { byzantine: 'n1:twin' };
    for (const steps of [
      [twin, { repeat: 2, steps: [{ partition, for: '5s' }] }],
      [{ partition }, twin, { sleep: '5s' }],
    ]) {
      const plan = planFor(system, steps);
      const { peers } = plan.faults.find(runsCopies) ?? {};
      for (const { id, cuts = [] } of plan.faults.filter((fault) => fault.type === 'partition')) {
        expect(['n2', 'n3', 'n4', 'n5'].filter((name) => containsLink(cuts, 'n1', name))).toEqual(peers);
        expect(stepsByFault(plan.steps).get(id)?.select).toSatisfy((select) => !select || 'names' in select.members);
      }
    }
    expect(() => planFor(system, [twin, { partition: 2 }])).toThrow('cannot separate');
  });
});
