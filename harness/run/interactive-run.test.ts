import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { ClusterOptions } from '../../domain/model/cluster.ts';
import { DiskFullError } from '../../domain/model/disk-full.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { type ClusterScript, declared, fakeCluster, MS, operation, smallPlan } from './fakes.testkit.ts';
import { LiveRun } from './interactive-run.ts';

const plan = smallPlan({
  operations: [100, 500.5, 600].map((ms, id) => operation(id, ms, 'n1')),
  closing: { healAtMs: 60_000 },
});
const pause: PlannedFault = { id: 'p', type: 'pause', atMs: 0, untilMs: 1, targets: ['n2'] };
const kill: PlannedFault = { id: 'k', type: 'kill', restart: 'never', atMs: 0, untilMs: 1, targets: ['n3'] };

let runDirectory: string;
beforeEach(() => {
  runDirectory = mkdtempSync(join(tmpdir(), 'hearsay-live-'));
});
afterEach(() => rmSync(runDirectory, { recursive: true }));

const read = (name: string): string => readFileSync(join(runDirectory, name), 'utf8');
const history = (): HistoryLine[] =>
  read('history.jsonl')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

/** Resolves to the promise's value if it has one without the cluster's time advancing. */
async function valueSoFar<T>(promise: Promise<T>): Promise<T | 'pending'> {
  const later = async (): Promise<'pending'> => {
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    return 'pending';
  };
  return Promise.race([promise, later()]);
}

/** Opens a run on a fake cluster, whose time advances only by `runUntil` and `end`. */
async function opened(script: ClusterScript = {}) {
  let stop: (error?: Error) => void = () => undefined;
  const stopped = new Promise<void>((resolve, reject) => {
    stop = (error) => (error === undefined ? resolve() : reject(error));
  });
  const clusters: (ReturnType<typeof fakeCluster> & { readonly options: ClusterOptions })[] = [];
  const starting = LiveRun.start({
    plan,
    prepareFor: [pause, kill],
    cluster: 'sim',
    version: '1.2.3',
    runDirectory,
    proxySocket: 'proxy',
    deps: { protocols: declared({ bounds: () => ({ detectionMs: 2000 }) }), checkers: [], measures: false },
    withDeadline: (recorded) => ({ ...recorded, closing: { ...recorded.closing, deadlineMs: 3000 } }),
    open(options) {
      const fake = fakeCluster(plan, options.events, { ...script, cluster: { run: () => stopped, ...script.cluster } });
      clusters.push({ ...fake, options });
      return fake.cluster;
    },
  });
  expect(await valueSoFar(starting)).toBe('pending');
  const fake = clusters[0] ?? expect.unreachable('the cluster was not opened');
  /** Ends the run. With `error`, the cluster's `run` rejects. */
  const end = async (error?: Error): Promise<void> => {
    const ending = (await starting).end();
    fake.clock.runWhile(() => !fake.isFinished());
    stop(error);
    await ending;
  };
  return { ...fake, starting, end, stop, runUntil: fake.clock.runUntil };
}

async function started(script?: ClusterScript) {
  const fake = await opened(script);
  fake.runUntil(10);
  return { ...fake, run: await fake.starting };
}

it('prepares the cluster for the faults, and starts once every member is up or has crashed', async () => {
  const { options, starting, runUntil, exit, end } = await opened({ delays: { 'start n3': Infinity } });
  expect(options).toMatchObject({ plan: { faults: [pause, kill] }, directory: runDirectory, proxySocket: 'proxy' });
  runUntil(100);
  expect(await valueSoFar(starting)).toBe('pending');
  exit('n3', 'exit code 1');
  expect(await valueSoFar(starting)).toBeInstanceOf(LiveRun);
  expect((await starting).addressOf('n2')).toBe('at-n2');
  await end();
});

it('stores what happened as a plan and a complete history, and waits for the bounds of that plan', async () => {
  const { run, runUntil, timesOf, end } = await started();
  runUntil(100.5);
  await run.inject([pause, { ...pause, id: 'short', targets: ['n1'] }]);
  await run.removeFaults(['short', 'unknown']);
  runUntil(200);
  await run.inject([kill]);
  expect([run.active, run.faultOf('k'), run.faultOf('unknown')]).toEqual([
    ['p', 'k'],
    { ...kill, atMs: 200, untilMs: Infinity },
    undefined,
  ]);
  runUntil(300);
  await run.removeFaults(['p']);
  expect([run.active, ...['pause n2', 'kill n3', 'resume n2'].map(timesOf)]).toEqual([['k'], [100.5], [200], [300]]);
  runUntil(500.5);
  await end();
  expect(JSON.parse(read('plan.json'))).toEqual({
    ...plan,
    operations: plan.operations.slice(0, 1),
    faults: [
      { ...pause, atMs: 100, untilMs: 300 },
      { ...pause, id: 'short', targets: ['n1'], atMs: 100, untilMs: 101 },
      { ...kill, atMs: 200, untilMs: 502 },
    ],
    closing: { healAtMs: 502, pollEveryMs: 100, deadlineMs: 3000 },
  });
  expect(history().filter(({ type }) => ['environment', 'phase', 'effects', 'end'].includes(type))).toMatchObject([
    { type: 'environment', cluster: 'sim', hearsay: '1.2.3' },
    { phase: 'load' },
    { phase: 'heal', time: 500.5 * MS },
    // The first poll that is at least the detection bound after the heal.
    { phase: 'final', time: 2600.5 * MS },
    { type: 'effects' },
    { type: 'end', outcome: 'completed' },
  ]);
});

it('a change of faults resolves only once the cluster has applied it', async () => {
  const waiting: (() => void)[] = [];
  const { run, end } = await started({
    cluster: { settled: () => new Promise((resolve) => void waiting.push(resolve)) },
  });
  for (const change of [() => run.inject([pause]), () => run.removeFaults(['p'])]) {
    const changing = change();
    expect(await valueSoFar(changing)).toBe('pending');
    waiting.pop()?.();
    expect(await valueSoFar(changing)).toBeUndefined();
  }
  await end();
});

it('waits for an event of each member, and after the timeout returns the first that is missing', async () => {
  const { run, runUntil, end } = await started();
  expect(await valueSoFar(run.waitForEvents([], ['crash'], 200))).toBeUndefined();
  const one = run.waitForEvents(['n3'], ['crash'], 200);
  const all = run.waitForEvents(['n3', 'n2', 'n1'], ['crash'], 200);
  await run.inject([pause, kill]);
  runUntil(209);
  expect([await valueSoFar(one), await valueSoFar(all)]).toEqual([undefined, 'pending']);
  runUntil(210);
  expect(await valueSoFar(all)).toBe('n2');
  await end();
});

it('rejects every call after the cluster has reported a failure', async () => {
  const { run, options, stop, end } = await started();
  const error = new Error('the cluster failed');
  const waiting = run.waitForEvents(['n1'], ['crash'], 5000);
  options.events.failed(error);
  stop();
  await expect(valueSoFar(waiting)).rejects.toBe(error);
  await expect(run.inject([pause])).rejects.toBe(error);
  await expect(run.removeFaults(['p'])).rejects.toBe(error);
  await expect(end()).rejects.toBe(error);
});

it.each([
  [new Error('cleanup failed'), true],
  [new DiskFullError('ENOSPC', undefined), false],
])('rejects with "%s", and completes the history: %s', async (error, isComplete) => {
  const { end } = await started();
  await expect(end(error)).rejects.toBe(error);
  expect(history().at(-1)?.type === 'end').toBe(isComplete);
});
