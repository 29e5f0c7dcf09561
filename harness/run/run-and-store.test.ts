import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { CheckContext } from '../../domain/facts/checker.ts';
import { HISTORY_FORMAT, type HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { COUNTERS_FORMAT, COUNTERS_VERSION } from '../../domain/model/recorded/counters.ts';
import { type SloEvaluation, VERDICT_FORMAT, VERDICT_VERSION } from '../../domain/model/verdict.ts';
import { HEARSAY_VERSION } from '../../domain/model/version.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { StalledError } from '../subjects/watchdog/watchdog.ts';
import type { Analysis, AnalyzerDependencies } from './analyzer.ts';
import { declared, fakeCluster, MS, operation, smallPlan } from './fakes.testkit.ts';
import { type ReanalysisOptions, recheck } from './recheck.ts';
import {
  type ArtifactWriters,
  environmentOf,
  machineText,
  type ReportDraft,
  runAndStore,
  type StoreOptions,
  verdictOf,
} from './run-and-store.ts';

const RESULTS = [
  'histograms.hlog',
  'junit.xml',
  'metrics.prom',
  'report.html',
  'report.json',
  'summary.md',
  'verdict.json',
];
const NO_SLOS: SloEvaluation = { slos: [], slosLeftOut: [] };
const MISSED: SloEvaluation = {
  slos: [{ metric: 'm', threshold: '< 1', measured: 2, status: 'missed' }],
  slosLeftOut: [],
};
const valid = {
  name: 'assertions',
  channel: 'c',
  verdict: 'valid',
  reason: 'holds',
  judged: 1,
  violations: 0,
} as const;
const counters = { format: COUNTERS_FORMAT, version: COUNTERS_VERSION, members: [] } as const;
const plan = smallPlan({ operations: [operation(0, 100, 'n1')], closing: { pollEveryMs: 500 } });
const deps: AnalyzerDependencies = {
  protocols: declared({}),
  checkers: [{ name: 'p', create: () => ({ end: () => [valid] }) }],
  measures: false,
};

let runDirectory: string;
beforeEach(() => {
  runDirectory = mkdtempSync(join(tmpdir(), 'hearsay-run-'));
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(runDirectory, { recursive: true });
});

const files = (): string[] => readdirSync(runDirectory).sort();
const read = (name: string): string => readFileSync(join(runDirectory, name), 'utf8');
const textOf = (lines: readonly HistoryLine[]): string => lines.map((line) => `${JSON.stringify(line)}\n`).join('');
const hashOf = (lines: readonly HistoryLine[]): string =>
  createHash('sha256')
    .update(textOf(lines.slice(1)))
    .digest('hex');

/** Report and SLO hooks that keep what they receive. With `failure`, the report throws it at each line. */
function writers(failure?: Error) {
  const lines: HistoryLine[] = [];
  const ended: Parameters<ReportDraft['end']>[0][] = [];
  const store: ArtifactWriters = {
    createReport: () => ({
      line(line) {
        lines.push(line);
        if (failure !== undefined) throw failure;
      },
      async end(input) {
        ended.push(input);
        return { html: 'html', json: 'json', junit: 'junit', markdown: 'markdown', openMetrics: 'metrics' };
      },
    }),
    prepareSlos: () => () => MISSED,
  };
  return { store, lines, ended };
}

describe('a stored run', () => {
  function start(changes: Partial<StoreOptions> = {}, failure?: Error) {
    const report = writers(failure);
    const [recorded, checked]: [HistoryLine[], CheckContext[]] = [[], []];
    const verdict = runAndStore({
      plan,
      cluster: 'sim',
      open: ({ events }) => fakeCluster(plan, events).cluster,
      deps,
      runDirectory,
      store: report.store,
      version: '1.2.3',
      onLine: (line) => void recorded.push(line),
      onChecked: (context) => void checked.push(context),
      ...changes,
    });
    return { verdict, report, recorded, checked };
  }

  it('has the plan, the history, the counters and the results', async () => {
    const open: StoreOptions['open'] = ({ events, directory, onCounters }) => {
      expect(directory).toBe(runDirectory);
      onCounters?.(counters);
      return fakeCluster(plan, events).cluster;
    };
    const { verdict: running, report, recorded, checked } = start({ open, sloText: 'slos', systemVersion: '7.0' });
    const verdict = await running;
    expect(verdict).toMatchObject({
      verdict: 'valid',
      exitCode: EXIT.slo,
      seed: 'test',
      cluster: 'sim',
      product: '7.0',
      slos: MISSED.slos,
    });
    expect([verdict.runDir, verdict.historyHash]).toEqual([runDirectory, hashOf(recorded)]);
    expect(files()).toEqual([...RESULTS, 'counters.json', 'history.jsonl', 'plan.json', 'slo.yaml'].sort());
    expect([read('history.jsonl'), JSON.parse(read('verdict.json'))]).toEqual([textOf(recorded), verdict]);
    expect([recorded[0], recorded.at(-1)]).toMatchObject([{ type: 'environment', hearsay: '1.2.3' }, { type: 'end' }]);
    expect(report.lines).toEqual(recorded);
    expect(report.ended.map(({ context: _, ...rest }) => rest)).toEqual([{ plan, verdict, attachments: { counters } }]);
    expect([checked.length, vi.getTimerCount()]).toEqual([1, 0]);
  });

  it('has no results if it needs no report', async () => {
    const { verdict, checked } = start({ needsReport: ({ verdict: result }) => result !== 'valid' });
    await verdict;
    expect([files(), checked.length]).toEqual([['history.jsonl', 'plan.json'], 1]);
  });

  it('is reported but not summarized if it is interrupted', async () => {
    const { verdict, report, checked } = start({ signal: AbortSignal.abort() });
    expect([(await verdict).exitCode, report.ended.length, checked]).toEqual([EXIT.interrupted, 1, []]);
  });

  it('completes its history before it throws an error of the report', async () => {
    const failure = new Error('the report failed');
    const { verdict, report, recorded } = start({}, failure);
    await expect(verdict).rejects.toBe(failure);
    expect([report.lines.length, report.ended, recorded.at(-1)?.type]).toEqual([1, [], 'end']);
    expect([files(), read('history.jsonl')]).toEqual([['history.jsonl', 'plan.json'], textOf(recorded)]);
  });

  it.each([
    [new StalledError(), []],
    [new Error('the cluster failed'), ['history.jsonl', 'plan.json']],
  ])('writes its lines every second, and after "%s" keeps %j', async (error, expected) => {
    const counts: number[] = [];
    const run = (): void => {
      for (const ms of [999, 1]) {
        vi.advanceTimersByTime(ms);
        counts.push(read('history.jsonl').trimEnd().split('\n').length);
      }
      throw error;
    };
    const { verdict } = start({ open: ({ events }) => fakeCluster(plan, events, { cluster: { run } }).cluster });
    await expect(verdict).rejects.toBe(error);
    expect([counts, files(), vi.getTimerCount()]).toEqual([[1, 2], expected, 0]);
  });
});

describe('a recheck', () => {
  const header = environmentOf({ cluster: 'local', version: '1.2.3', systemVersion: '7.0' });
  const up: HistoryLine = { type: 'member', time: MS, member: 'n1', life: 1, event: 'up', boot: 1 };
  const foreign: HistoryLine = { type: 'foreign', time: MS, member: 'foreign-1', event: 'up' };
  const end = { type: 'end', time: 2000 * MS, outcome: 'completed' } as const;

  function start(lines: readonly HistoryLine[], changes: Partial<ReanalysisOptions> = {}) {
    writeFileSync(join(runDirectory, 'history.jsonl'), textOf(lines));
    const report = writers();
    const checked: CheckContext[] = [];
    const loadAttachments = vi.fn(async () => ({ counters }));
    const verdict = recheck({
      runDirectory,
      deps,
      write: false,
      loadPlan: async () => ({ plan, text: '' }),
      store: async () => report.store,
      loadAttachments,
      onChecked: (context) => void checked.push(context),
      ...changes,
    });
    return { verdict, report, checked, loadAttachments };
  }

  it.each([true, false])('returns the verdict, and regenerates the results only on request: %s', async (write) => {
    const lines = [header, up, foreign, end];
    const { verdict: running, report, checked, loadAttachments } = start(lines, { write });
    const verdict = await running;
    expect(verdict).toMatchObject({
      exitCode: EXIT.slo,
      cluster: 'local',
      product: '7.0',
      historyHash: hashOf(lines),
      runDir: runDirectory,
    });
    expect(files()).toEqual([...(write ? RESULTS : []), 'history.jsonl'].sort());
    expect(report.lines).toEqual(write ? lines : []);
    expect(report.ended.map(({ context: _, ...rest }) => rest)).toEqual(
      write ? [{ plan, verdict, attachments: { counters } }] : [],
    );
    expect([checked.length, loadAttachments.mock.calls.length]).toEqual([1, write ? 1 : 0]);
  });

  it.each<[string, HistoryLine[], number]>([
    ['interrupted', [header, { ...end, outcome: 'interrupted' }], EXIT.interrupted],
    ['truncated', [header, up], EXIT.slo],
  ])('has the exit code of a run that is %s', async (_, lines, exitCode) => {
    expect((await start(lines, { partial: true }).verdict).exitCode).toBe(exitCode);
  });

  it('uses the members that a role stood for', async () => {
    const planned: Plan = {
      ...plan,
      faults: [{ id: 'p', type: 'pause', atMs: 100, untilMs: 200, targets: ['n1', 'n2'], role: 'leader' }],
    };
    const started: HistoryLine = {
      type: 'fault',
      time: 100 * MS,
      fault: 'p',
      kind: 'pause',
      event: 'start',
      found: ['n2'],
    };
    const { verdict, checked } = start([header, started, end], { loadPlan: async () => ({ plan: planned, text: '' }) });
    await verdict;
    expect(checked[0]?.plan.faults).toMatchObject([{ targets: ['n2'] }]);
  });

  it('rejects a history of another plan', async () => {
    await expect(start([header, { ...up, member: 'n9' }, end]).verdict).rejects.toThrow(
      'history.jsonl names a member that is not in the plan (given: n9); use plan.json and history.jsonl from the same run',
    );
  });

  it('rejects a file that is no history before it loads the plan', async () => {
    const loadPlan = vi.fn(async () => ({ plan, text: '' }));
    await expect(start([up, end], { loadPlan }).verdict).rejects.toThrow('is not a hearsay history');
    expect(loadPlan).not.toHaveBeenCalled();
  });
});

describe('a verdict', () => {
  const measured = { metrics: { redundancy: 2 }, amounts: {}, metricBounds: {}, notDue: { merge_ms: 'no partition' } };
  const analysis: Analysis = { properties: [valid], ...measured };
  const required = {
    format: VERDICT_FORMAT,
    version: VERDICT_VERSION,
    hearsay: HEARSAY_VERSION,
    verdict: 'valid',
    seed: 's',
    cluster: 'sim',
    runDir: null,
    historyHash: 'abc',
    properties: [valid],
    slos: [],
    ...measured,
  };

  it('omits what the analysis does not have', () => {
    expect(verdictOf('s', 'sim', null, 'abc', analysis, NO_SLOS, false)).toStrictEqual({
      ...required,
      exitCode: EXIT.ok,
    });
  });

  it('has the optional parts of the analysis, and the SLOs that were left out', () => {
    const optional = {
      overrun: 'overloaded',
      isOverloaded: true,
      cpuWait: { fraction: 0.5, maxMs: 500 },
      stall: 'n1 stalled',
      stalledMs: 1000,
      withoutStalls: { redundancy: 1 },
      clients: {
        operations: 3,
        failed: 0,
        errors: [],
        asked: [],
        membershipReads: 0,
        onDownMembers: 0,
        withoutEffect: 0,
        faults: [],
      },
      serving: { system: 'c', answers: 2, members: 1, refusals: 0, refused: [], silent: [] },
      members: { falsePositives: 2 },
      unpromised: ['c'],
      caveats: ['a caveat'],
      configReadBack: { members: 1, equal: 2, unreported: [], differences: [] },
      product: '7.0',
    } as const;
    const slosLeftOut = [{ metric: 'm', threshold: '< 1', reason: 'not due' }];
    const verdict = verdictOf('s', 'sim', null, 'abc', { ...analysis, ...optional }, { slos: [], slosLeftOut }, false);
    expect(verdict).toStrictEqual({ ...required, ...optional, slosLeftOut, exitCode: EXIT.unknown });
  });

  it.each([
    [{ isStalled: true }, true],
    [{}, undefined],
  ] as const)('is worth repeating only if a stall left an SLO unknown: %j', (cause, isOverloaded) => {
    const [stalled, slos] = [
      { ...analysis, stall: 'n1 stalled' },
      { slos: [], slosLeftOut: [], ...cause },
    ];
    expect(verdictOf('s', 'local', null, '', stalled, slos, false).isOverloaded).toBe(isOverloaded);
  });
});

it('the header has only the labels that are given', () => {
  const labels = { cluster: 'sim', version: '1.2.3' };
  const text = expect.any(String);
  const common = {
    type: 'environment',
    format: HISTORY_FORMAT,
    version: 8,
    cluster: 'sim',
    hearsay: '1.2.3',
    node: process.version,
  };
  const host = { platform: text, machine: text, startedAt: text };
  expect(environmentOf(labels)).toStrictEqual({ ...common, ...host });
  expect(environmentOf({ ...labels, systemVersion: '7.0', run: 'run 3' })).toStrictEqual({
    ...common,
    ...host,
    product: '7.0',
    run: 'run 3',
  });
});

it('the host is described by its CPUs and its memory in GiB', () => {
  const [, count, gibibytes] = /^(\d+) x .*, (\d+) GiB$/.exec(machineText()) ?? [];
  expect([Number(count), Number(gibibytes)]).toEqual([cpus().length, Math.round(totalmem() / 1024 ** 3)]);
});
