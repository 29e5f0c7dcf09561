/** Runs that end before their plan does, through the command line. The end comes at a virtual time of the simulator. */
import { existsSync, readFileSync } from 'node:fs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { Cluster } from '../../../domain/model/cluster.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { lastLine } from '../../cli/wording.testkit.ts';
import { SharedBudget } from '../../gates/budget/shared-budget.ts';
import { Director } from '../../run/director.ts';
import { RunStore } from '../../run/store/store.ts';
import { enterChange, hearsay, jsonIn, runNumbersIn } from './projects.testkit.ts';

afterEach(() => void vi.restoreAllMocks());

/** Calls `tamper` as each stored run begins, with its number. Reports simulate runs too, without a header line. */
function onBegin(tamper: (run: number, cluster: Cluster, director: Director) => void): void {
  const { begin } = Director.prototype;
  const { record } = RunStore.prototype;
  let [runs, isStored] = [0, false];
  vi.spyOn(RunStore.prototype, 'record').mockImplementation(function (this: RunStore, line) {
    isStored = line.type === 'environment';
    record.call(this, line);
  });
  vi.spyOn(Director.prototype, 'begin').mockImplementation(function (this: Director, cluster) {
    if (isStored) tamper(++runs, cluster, this);
    begin.call(this, cluster);
  });
}

function timeLimit(): () => void {
  const limit = new AbortController();
  vi.spyOn(SharedBudget.prototype, 'cutOff', 'get').mockReturnValue(limit.signal);
  return () => limit.abort();
}

const failure = new UnavailableError('the engine has gone', undefined, 'start it');

/** A signal takes effect after a short timer, which cannot fire while the simulator runs. */
function ctrlC(): void {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  process.emit('SIGINT', 'SIGINT');
  vi.runAllTimers();
  vi.useRealTimers();
}

const endRun = (number: number, end: (director: Director) => void): void =>
  onBegin((run, cluster, director) => run === number && cluster.at(2e9, () => end(director)));

const STEADY = 'scenarios: { only: { time: 4s } }\n';
const TEST = ['test', '--seed', '1', '--out', 'out'];

describe('a violation in the part that ran', () => {
  test('fails the test at the time limit, and its run is kept', async () => {
    enterChange(`timeLimit: 10m\n${STEADY}`, 0, 1);
    endRun(1, timeLimit());
    expect((await hearsay(...TEST)).code).toBe(1);
    expect(jsonIn('out/only/summary.json').runs).toMatchObject([{ verdict: 'invalid', isInterrupted: true }]);
    expect([runNumbersIn('out/only'), existsSync('out/only/run-1/report.html')]).toEqual([[1], true]);
    expect((await hearsay('check', 'out/only')).code).toBe(1);
  });

  test.each([
    ['test', TEST, 'out/only'],
    ['test --against', [...TEST, '--against', 'HEAD'], 'out/only/after'],
    ['nemesis --runs', 'nemesis --protocol ./protocol.mjs --cluster sim --runs 3 --out out'.split(' '), 'out'],
  ])('is named after Ctrl-C, and is reused by %s', async (_, command, dir) => {
    enterChange(STEADY, 0, 1);
    endRun(command.includes('--against') ? 2 : 1, ctrlC);
    const { code, stdout } = await hearsay(...command);
    expect([code, lastLine(stdout)]).toEqual([130, expect.stringMatching(/^invalid/)]);
    expect((await hearsay(...command)).code).toBe(1);
    expect(jsonIn(`${dir}/summary.json`).runs[0]).toMatchObject({ verdict: 'invalid', isInterrupted: true });
  });

  test.each([
    [1, 1],
    [0, 69],
  ])('outranks a later failure of its cluster (fraction %i)', async (fraction, exitCode) => {
    enterChange(STEADY, 0, fraction);
    endRun(1, (director) => director.events.failed(failure));
    const { code, stdout, stderr } = await hearsay('nemesis', '--protocol', './protocol.mjs', '--cluster', 'sim');
    expect([code, stdout + stderr]).toEqual([exitCode, expect.stringContaining('the engine has gone')]);
  });

  test.each([
    ['test', [...TEST, '--runs', '3']],
    ['nemesis --runs', 'nemesis --protocol ./protocol.mjs --cluster sim --runs 3 --out out'.split(' ')],
  ])('outranks later clusters of %s that cannot run', async (_, command) => {
    enterChange(STEADY, 0, 1);
    onBegin((run) => {
      if (run > 1) throw failure;
    });
    expect(await hearsay(...command)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('the engine has gone'),
    });
  });
});

test('a run that the time limit ends without a failure is removed, and keeps nothing from passing', async () => {
  enterChange(`timeLimit: 10m\n${STEADY}`, 0, 0);
  endRun(4, timeLimit());
  expect([(await hearsay(...TEST)).code, runNumbersIn('out/only')]).toEqual([0, [1, 2, 3]]);
});

test('an expected failure in it changes nothing', async () => {
  const expecting = 'scenarios: { only: { time: 4s, expect: { delivery: { form: duplicate, reason: known } } } }\n';
  enterChange(`timeLimit: 10m\n${expecting}`, 0, 1);
  endRun(4, timeLimit());
  expect([(await hearsay(...TEST)).code, runNumbersIn('out/only')]).toEqual([0, [1, 2, 3]]);
});

test('an expected failure does not hide the error that ends its run', async () => {
  enterChange('scenarios: { only: { time: 4s, expect: { delivery: { form: duplicate, reason: known } } } }\n', 0, 1);
  onBegin((run, cluster, director) => run > 1 && cluster.at(2e9, () => director.events.failed(failure)));
  expect(await hearsay(...TEST, '--runs', '3')).toMatchObject({
    code: 69,
    stdout: expect.stringContaining('has gone'),
  });
});

test('the maximum of a latency stays missed', async () => {
  enterChange('timeLimit: 10m\nscenarios: { only: { time: 4s, slo: { delivery_ms.max: "< 0.001ms" } } }\n', 0, 0);
  endRun(1, timeLimit());
  expect((await hearsay(...TEST)).code).toBe(3);
});

test('Ctrl-C in the last run of a series is an interruption, although the run counts', async () => {
  enterChange(STEADY, 0, 1);
  endRun(2, ctrlC);
  expect((await hearsay(...'nemesis --protocol ./protocol.mjs --cluster sim --runs 2'.split(' '))).code).toBe(130);
});

test('a resumed gate replaces a run that was interrupted with a known defect', async () => {
  enterChange(`acceptOldFailures: true\n${STEADY}`, 1, 1);
  endRun(2, ctrlC);
  const command = [...TEST, '--against', 'HEAD', '--runs', '5'];
  expect([(await hearsay(...command)).code, (await hearsay(...command)).code]).toEqual([130, 0]);
  expect(jsonIn('out/only/after/summary.json').runs[0].isInterrupted).toBe(true);
  expect(readFileSync('out/junit.xml', 'utf8')).not.toMatch(/<(error|failure) /);
});

describe('a recovery that is open at the time limit', () => {
  const fileWith = (slo: string): string => `protocol: swim
cluster: sim
members: 3
timeLimit: 10m
scenarios:
  only:
    steps: [{ repeat: 8, steps: [{ partition: n1, for: 4s }, check] }]
    expect: { refutation: { form: never, reason: it follows from the partition that stays } }
    slo: { ${slo} }
`;

  /** In the last run, the first partition stays although it has ended. The limit comes `waitMs` later. */
  async function cutOff(slo: string, waitMs: number) {
    enterProject({ 'hearsay.yaml': fileWith(slo) });
    const end = timeLimit();
    onBegin((run, cluster) => {
      if (run < 5) return;
      const setFaults = cluster.setFaults.bind(cluster);
      let isCut = false;
      cluster.setFaults = (faults) => {
        if (isCut) return cluster.at(cluster.now() + waitMs * 1e6, end);
        isCut = faults.length > 0;
        return setFaults(faults);
      };
    });
    const { code } = await callCli(...TEST, '--runs', '5');
    vi.restoreAllMocks();
    expect((await callCli('check', 'out/only')).code).toBe(code);
    return { code, summary: jsonIn('out/only/summary.json') };
  }

  test('is a censored sample, which misses an SLO that it has already exceeded', async () => {
    const { code, summary } = await cutOff('convergence_ms.max: "< 4s"', 5000);
    const [low, high] = summary.runs[4].recoveries[0].times.convergence_ms;
    expect([code, low, high]).toEqual([3, expect.closeTo(5000, -3), null]);
  });

  test('counts among the misses of an SLO on recoveries', async () => {
    const { code, summary } = await cutOff('convergence_ms: "< 900ms in 90% of recoveries"', 950);
    expect([code, summary.slos[0].recoveries]).toMatchObject([0, { met: 32, missed: 1 }]);
  });

  test('leaves the test undecided if it is far longer than all others', async () => {
    const { code, summary } = await cutOff('convergence_ms.max: "< 60s"', 4000);
    expect([code, summary.gate.shortfall]).toEqual([2, expect.stringContaining('a recovery took far longer')]);
  });

  test('says nothing if it has only begun', async () => {
    const { code, summary } = await cutOff('convergence_ms.max: "< 4s"', 100);
    expect([code, summary.runs.length]).toEqual([0, 4]);
  });
});
