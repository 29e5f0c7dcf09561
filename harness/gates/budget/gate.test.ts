/** Whole gates in virtual time: what runs, in which order, and what is decided. */
import { describe, expect, it } from 'vitest';
import { createServices, standardFile } from './gate-rates.testkit.ts';
import { type MadeUpRun, planFile, type Service, simulateGate } from './simulated-gate.testkit.ts';

const STEPS = 'steps: [{ repeat: 5, steps: [{ partition: one, for: 1s }, check] }]';
const fileOf = (top: string) =>
  planFile(
    `${top}\nscenarios:\n  main: { ${STEPS}, slo: { convergence_ms: "< 2s in 95% of recoveries" } }\n  other: { ${STEPS} }\n`,
  );
const [limited, unlimited] = [
  await fileOf('timeLimit: 10m\nacceptOldFailures: true'),
  await fileOf('acceptOldFailures: true'),
];

/** The times differ a little between clusters, and not between builds. */
function runOf(plan: number, factor = 1, rest: Partial<MadeUpRun> = {}): MadeUpRun {
  const ms = factor * (500 + 7 * (plan % 5));
  const times = { convergence_ms: [ms, ms] as const };
  return {
    ms: 20_000,
    recoveries: [0, 1, 2, 3, 4].map((atMs) => ({ atMs, shape: 'one', victims: [], times })),
    ...rest,
  };
}
const steady: Service = (_, __, plan) => runOf(plan);

/** `violated` gets the number of the run within its scenario and side. */
function failing(
  violated: (side: string, run: number, plan: number, scenario: string) => readonly string[] | false,
): Service {
  const counts = new Map<string, number>();
  return (scenario, side, plan) => {
    const run = (counts.get(scenario + side) ?? 0) + 1;
    counts.set(scenario + side, run);
    return runOf(plan, 1, { violated: violated(side, run, plan, scenario) || [] });
  };
}
const inOther = (violated: Parameters<typeof failing>[0]) =>
  failing((side, run, plan, scenario) => scenario === 'other' && violated(side, run, plan, scenario));
const CONVERGENCE = ['convergence'];
type Gate = Awaited<ReturnType<typeof simulateGate>>;
const countsOf = ({ results }: Gate) => results.map(({ oldRuns, summary }) => [oldRuns, summary.runs.length]);
const failuresOf = ({ results }: Gate) => results.flatMap(({ summary }) => summary.gate?.failures ?? []);

describe('a time limit', () => {
  it.each([
    [170_000, 3, 2],
    [130_000, 4, 0],
  ])('without an old build, and with runs of %i ms, allows %i runs and gives %i', async (ms, runs, exitCode) => {
    const file = await planFile(`timeLimit: 10m\nscenarios: { only: { runs: 4, ${STEPS} } }\n`, false);
    const gate = await simulateGate(file, (_, __, plan) => runOf(plan, 1, { ms }), { slots: 1 });
    expect([countsOf(gate)[0]?.[1], gate.exitCode]).toEqual([runs, exitCode]);
  });

  it('is spent in the order of value, and a clear result ends the gate early', async () => {
    const order: string[] = [];
    const gate = await simulateGate(
      limited,
      (scenario, side, plan) => (order.push(`${scenario} ${side}`) && runOf(plan, 1, { ms: 1000 })) as MadeUpRun,
      { slots: 1 },
    );
    expect(order.slice(0, 2)).toEqual(['main after', 'other after']);
    expect(order.indexOf('other before')).toBeLessThan(10);
    expect(order.slice(-3)).toEqual(Array(3).fill('other after'));
    expect([gate.exitCode, gate.endedBy, countsOf(gate)]).toEqual([
      0,
      'nothing',
      [
        [8, 14],
        [1, 4],
      ],
    ]);
  });

  it.each([
    ['passes if a later one has', 1, 0],
    ['measures before it tries again if none has', Infinity, 2],
  ])('replaces a control without a result before the long measurements, and %s', async (_, unknown, exitCode) => {
    const ofOldBuild: string[] = [];
    const service: Service = (scenario, side, plan) => {
      if (side === 'before') ofOldBuild.push(`${scenario} ${plan}`);
      const isUnknown = side === 'before' && plan <= unknown;
      return runOf(plan, 1, scenario === 'main' ? { ms: 2000 } : { ms: 1000, isUnknown });
    };
    expect((await simulateGate(limited, service, { slots: 1 })).exitCode).toBe(exitCode);
    const controlsBefore = (run: string) =>
      ofOldBuild.slice(0, ofOldBuild.indexOf(run)).filter((each) => each.startsWith('other')).length;
    const wanted = unknown === 1 ? 2 : 3;
    expect([controlsBefore('main 5'), controlsBefore('main 8')]).toEqual([wanted, wanted]);
  });

  it('gives a pass its bounds', async () => {
    const [{ comparison, summary }] = (await simulateGate(limited, steady)).results as [Gate['results'][number]];
    expect(comparison?.primary).toMatchObject([
      {
        doubling: 'excluded',
        atMost: expect.closeTo(1.02, 1),
        slowClusters: [
          [0, 8],
          [0, 14],
        ],
      },
    ]);
    expect(summary.slos).toMatchObject([{ status: 'met', count: 70, recoveries: { clusters: 14, atLeast: 0.8 } }]);
  });

  it('is kept, and what it leaves open is unknown', async () => {
    const gate = await simulateGate(limited, (_, __, plan) => runOf(plan, 1, { ms: 200_000 }), { slots: 2 });
    expect([gate.exitCode, gate.endedBy, gate.results[0]?.summary.gate?.shortfall]).toEqual([2, 'time', 'time']);
    expect(gate.ms).toBeLessThan(600_000);
    expect(gate.neededMs).toBeGreaterThan(600_000);
  });

  it.each([
    ['main', 2, []],
    ['other', 0, [{ status: 'flaky', run: 4 }]],
  ])('does not hide a run of %s that hangs until it ends', async (where, exitCode, failures) => {
    const last = where === 'main' ? 14 : 4;
    const gate = await simulateGate(limited, (scenario, side, plan) =>
      runOf(plan, 1, scenario === where && side === 'after' && plan === last ? { ms: 1e6 } : {}),
    );
    expect([gate.exitCode, failuresOf(gate)]).toMatchObject([exitCode, failures]);
  });

  it('is not spent on a gate that has failed', async () => {
    const gate = await simulateGate(
      limited,
      inOther((side) => side === 'after' && CONVERGENCE),
      { slots: 2 },
    );
    expect([gate.exitCode, gate.endedBy]).toEqual([1, 'failure']);
    expect(countsOf(gate)[0]?.[1]).toBeLessThan(8);
  });

  it('is not needed: each scenario then takes its own runs on both builds, and an SLO needs confidence', async () => {
    const gate = await simulateGate(unlimited, steady);
    expect([gate.exitCode, countsOf(gate)[1]]).toEqual([0, [4, 4]]);
    expect(gate.results[0]?.summary.slos).toMatchObject([{ recoveries: { hasConfidence: true } }]);
  });

  it.each([
    ['main', 3],
    ['other', 3],
  ])('finds a threefold time in %s', async (where, exitCode) => {
    const gate = await simulateGate(limited, (scenario, side, plan) =>
      runOf(plan, scenario === where && side === 'after' ? 3 : 1),
    );
    expect(gate.exitCode).toBe(exitCode);
  });
});

describe.each([
  ['with a time limit', limited],
  ['without one', unlimited],
])('a violation %s', (_, file) => {
  const once = () => inOther((side, run) => side === 'after' && run === 1 && CONVERGENCE);

  it('is flaky if it does not recur, and then fails only on request', async () => {
    const gate = await simulateGate(file, once());
    expect([gate.exitCode, failuresOf(gate)]).toMatchObject([
      0,
      [{ status: 'flaky', run: 1, after: { count: 1 }, before: { count: 0 } }],
    ]);
    expect((await simulateGate(file, once(), { failsOnFlaky: true })).exitCode).toBe(1);
  });

  it('fails if its plan has it again', async () => {
    const gate = await simulateGate(
      file,
      inOther((side, _, plan) => side === 'after' && plan === 3 && CONVERGENCE),
    );
    expect([gate.exitCode, failuresOf(gate)]).toMatchObject([1, [{ status: 'regression', run: 3 }]]);
  });

  it('fails at its fourth occurrence, since the new build does not excuse itself', async () => {
    const gate = await simulateGate(
      file,
      inOther((side, run) => side === 'after' && run <= 4 && CONVERGENCE),
    );
    expect([gate.exitCode, failuresOf(gate)]).toMatchObject([1, [{ status: 'regression', after: { count: 4 } }]]);
  });

  it('is a known defect if the old build has it, in any form', async () => {
    const service = inOther(
      (side, run) =>
        run % 2 === 1 &&
        (side === 'after' ? ['convergence', 'refutation'] : run === 1 ? CONVERGENCE : ['convergence', 'refutation']),
    );
    const gate = await simulateGate(file, service, { failsOnFlaky: true });
    expect([gate.exitCode, failuresOf(gate)]).toMatchObject([0, [{ status: 'known' }, { status: 'known' }]]);
  });

  it.each([
    ['by one occurrence in the old build', inOther((side, run) => (side === 'after' || run === 1) && CONVERGENCE)],
    [
      'by a known defect of the same runs',
      inOther((side) => (side === 'after' ? ['convergence', 'refutation'] : CONVERGENCE)),
    ],
    [
      'by a defect of another scenario',
      failing((side, _, __, scenario) => (side === 'after' || scenario === 'main') && CONVERGENCE),
    ],
  ])('in every new run is not excused %s', async (_, service) => {
    expect((await simulateGate(file, service)).exitCode).toBe(1);
  });
});

const amount = (name: string, count: number): Partial<MadeUpRun> => ({
  metrics: { [name]: count },
  amounts: { [name]: [count, 500] },
});
const PANIC = { level: 'panic', template: 'index out of range', count: 1, members: ['n1'], quote: [] } as const;

describe.each<[string, Partial<MadeUpRun>, Partial<MadeUpRun>]>([
  ['lost keys', amount('lost_keys', 0), amount('lost_keys', 2)],
  ['outlier of missed deliveries', amount('missed_deliveries', 1), amount('missed_deliveries', 40)],
  ['the panic "index out of range"', {}, { messages: [PANIC] }],
])('%s, which no property forbids,', (text, usual, bad) => {
  function having(occurs: (side: string, run: number, plan: number) => boolean): Service {
    const counts = { before: 0, after: 0 };
    return (scenario, side, plan) =>
      runOf(plan, 1, scenario === 'other' && occurs(side, ++counts[side], plan) ? bad : usual);
  }
  const once = () => having((side, run) => side === 'after' && run === 3);

  it('is flaky in one run, and then fails only on request', async () => {
    const gate = await simulateGate(limited, once());
    expect([gate.exitCode, failuresOf(gate)]).toMatchObject([0, [{ status: 'flaky', text, run: 3 }]]);
    expect((await simulateGate(limited, once(), { failsOnFlaky: true })).exitCode).toBe(3);
  });

  it('is a regression if one plan has it again', async () => {
    const service = having((side, _, plan) => side === 'after' && plan === 3);
    expect((await simulateGate(limited, service)).exitCode).toBe(3);
  });

  it('passes if that plan has it in the old build too', async () => {
    const service = having((_, __, plan) => plan === 3);
    const gate = await simulateGate(limited, service, { failsOnFlaky: true });
    expect([gate.exitCode, failuresOf(gate)]).toEqual([0, []]);
  });
});

describe('a message in every new run of a scenario without SLOs', () => {
  const message = (level: 'error' | 'warning') =>
    ({ level, template: 'refuting a suspicion', count: 2, members: ['n1'], quote: [], recoveries: [0, 2] }) as const;
  const logging =
    (
      level: 'error' | 'warning',
      isLogged: (scenario: string, side: string, plan: number) => boolean,
      ms = 20_000,
    ): Service =>
    (scenario, side, plan) =>
      runOf(plan, 1, { ms, messages: isLogged(scenario, side, plan) ? [message(level)] : [] });
  const isNew = (scenario: string, side: string): boolean => scenario === 'other' && side === 'after';

  it.each([
    ['fails the gate before the measurements take the time', 35_000, 3],
    ['is undecided if the time ends first', 50_000, 2],
  ])('%s', async (_, ms, exitCode) => {
    const gate = await simulateGate(limited, logging('error', isNew, ms), { slots: 1 });
    expect(gate.results.map((each) => each.exitCode)).toEqual([0, exitCode]);
  });

  describe('on a host that is too slow for the measurements', () => {
    const following = (recoveries: readonly number[], ms: number, fromPlan = Infinity): Service => {
      const messages = [{ ...message('error'), count: recoveries.length, recoveries }];
      return (scenario, side, plan) =>
        scenario === 'main'
          ? runOf(plan, 1, { ms: 120_000 })
          : runOf(plan, 1, { ms, messages: side === 'after' || plan >= fromPlan ? messages : [] });
    };
    const EVERY = [0, 1, 2, 3, 4];

    it.each([
      ['fails the gate if it follows every fault', following(EVERY, 20_000), 3],
      ['is undecided if it follows every fault, and no further pair fits', following(EVERY, 300_000), 2],
      ['passes once the old build has it too', following(EVERY, 20_000, 2), 0],
      ['passes if it followed one fault, and no further pair fits', following([0], 300_000), 0],
    ])('%s', async (_, service, exitCode) => {
      const gate = await simulateGate(limited, service, { slots: 2 });
      expect(gate.results[1]?.exitCode).toBe(exitCode);
    });
  });

  it('costs little if the next pair does not repeat it', async () => {
    const service = logging('error', (scenario, side, plan) => scenario === 'other' && (side === 'after' || plan > 1));
    const gate = await simulateGate(limited, service, { slots: 1 });
    expect([gate.exitCode, countsOf(gate)[1]]).toEqual([0, [2, 4]]);
  });

  it.each([
    ['neither is logged elsewhere', [], 0],
    ['the old build logs the new one elsewhere', ['refuting a suspicion'], 3],
    ['the new build logs the old one elsewhere', ['disk is slow'], 3],
  ])('that replaces another is a rewording or not, if %s', async (_, inMain, exitCode) => {
    const gate = await simulateGate(limited, (scenario, side, plan) => {
      const templates = scenario === 'main' ? inMain : [side === 'after' ? 'refuting a suspicion' : 'disk is slow'];
      return runOf(plan, 1, { messages: templates.map((template) => ({ ...message('error'), template })) });
    });
    expect(gate.exitCode).toBe(exitCode);
  });

  it('fails as a warning only if the old build logs that too, in any scenario', async () => {
    const known = await simulateGate(
      limited,
      logging('warning', (scenario, side) => scenario === 'main' || side === 'after'),
    );
    const added = await simulateGate(
      limited,
      logging('warning', (_, side) => side === 'after'),
    );
    expect([known.exitCode, added.exitCode]).toEqual([3, 0]);
  });
});

it("passes bursts of missed deliveries that are only twice the old build's, as Serf has against itself", async () => {
  const runs = { before: 0, after: 0 };
  const gate = await simulateGate(limited, (scenario, side, plan) => {
    const isBurst = scenario === 'main' && [1, 4, 7, 10].includes(++runs[side]);
    return runOf(plan, 1, amount('missed_deliveries', !isBurst ? 0 : side === 'after' ? 21 : 9));
  });
  expect([gate.exitCode, failuresOf(gate)]).toEqual([0, []]);
});

it('fails on one violation without acceptOldFailures, or without an old build', async () => {
  const once = () => inOther((side, run) => side === 'after' && run === 2 && CONVERGENCE);
  const alone = await planFile(`timeLimit: 10m\nacceptOldFailures: true\nscenarios:\n  other: { ${STEPS} }`, false);
  for (const file of [await fileOf('timeLimit: 10m'), alone])
    expect((await simulateGate(file, once())).exitCode).toBe(1);
});

it('leaves a violation undecided if no time is left to repeat it', async () => {
  const service: Service = (scenario, side, plan) =>
    runOf(plan, 1, scenario === 'other' ? { ms: 400_000, violated: side === 'after' ? CONVERGENCE : [] } : {});
  const gate = await simulateGate(limited, service);
  expect([gate.exitCode, failuresOf(gate)]).toMatchObject([2, [{ status: 'undecided' }]]);
});

it("passes the standard scenarios on Serf's times, and not a doubled detection time", async () => {
  const [file, { serf, slower }] = [await planFile(standardFile()), createServices('test')];
  const doubled = slower(serf, 'crash', ['detection_ms'], () => () => 2);
  expect([(await simulateGate(file, serf)).exitCode, (await simulateGate(file, doubled)).exitCode]).toEqual([0, 3]);
});
