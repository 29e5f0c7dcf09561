import { describe, expect, test } from 'vitest';
import { Distribution } from '../../domain/facts/metrics/distribution.ts';
import { BACKLOG } from '../../domain/facts/saturation.testkit.ts';
import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import { uncheckedName } from '../../domain/model/properties/catalogue.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { PropertyResult, RunVerdict, SloResult } from '../../domain/model/verdict.ts';
import { junit } from '../junit.ts';
import { type RunContext, summarizeRun } from '../summary/run.ts';
import type { Terminal } from './layout.ts';
import { runText } from './run.ts';

const PLAN = {
  members: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }],
  workloads: [],
  channels: [{ name: 'swim' }],
  faults: [{ type: 'loss', id: 'loss-1', atMs: 1000, untilMs: 19_000, links: 'all', probability: 0.1 }],
  closing: { healAtMs: 20_000 },
  network: { latencyMs: 0, jitterMs: 0 },
} as unknown as PlanWithoutOps;

const held = (name: string, channel?: string): PropertyResult => ({
  name: uncheckedName(name),
  channel,
  verdict: 'valid',
  reason: 'so it was',
  judged: 7,
  violations: 0,
});
const effects = [{ fault: 'loss-1', what: 'messages', met: 8399, hit: 827 }];
const HELD = [held('convergence', 'swim'), held('no-crash'), { ...held('fault-effect'), details: { effects } }];

const VALID: RunVerdict = {
  format: 'hearsay-verdict',
  version: 1,
  hearsay: '1.2.3',
  verdict: 'valid',
  exitCode: 0,
  seed: '42',
  cluster: 'sim',
  runDir: null,
  historyHash: 'ab',
  properties: HELD,
  slos: [],
  metrics: {},
};

function textOf(verdict: Partial<RunVerdict>, terminal: Partial<Terminal> = {}, context: RunContext = {}): string {
  const summary = summarizeRun(PLAN, { ...VALID, ...verdict }, context);
  return runText(summary, { paint: (_, text) => text, columns: 200, ...terminal });
}
const lastLine = (text: string): string => text.trim().split('\n').at(-1) ?? '';
const cellsOf = (text: string, label: string): string[] =>
  (text.split('\n').find((line) => line.includes(label)) ?? '').split(label)[1]?.trim().split(/ {2,}/) ?? [];

/** `count` detections of 1 ms, 2 ms, ..., and `never` that were watched for 12 s in vain. */
function detections(count: number, never = 0): Measurements {
  const samples = new Distribution();
  for (let ms = 1; ms <= count; ms++) samples.record(ms);
  samples.recordBetween(12_000, Number.POSITIVE_INFINITY, never);
  return samples.measurements('detection_ms', 'ms');
}

const MISSED = { metric: 'detection_ms.p50', threshold: '< 4s', measured: 12_000, status: 'missed' } as const;
const CENSORED = { bounds: [12_000, null], count: 4, never: 3 } as const;
const SLOS: Pick<RunVerdict, 'slos' | 'slosLeftOut'> = {
  slos: [
    { ...MISSED, ...CENSORED, status: 'missed' },
    { ...MISSED, ...CENSORED, metric: 'detection_ms.max', threshold: '< 15s', status: 'unknown', reason: 'run longer' },
    { metric: 'bytes_per_member_second', threshold: '< 20kB/s', measured: 2043, status: 'met' },
  ],
  slosLeftOut: [{ metric: 'merge_ms.max', threshold: '< 10s', reason: 'no partition' }],
};

test('prints setup, faults, properties, recovery, cost, SLOs, failures, next commands and the result', () => {
  const witness = { summary: 'n1 says \u001b[31mn2 is dead', lines: [] };
  const violated = { ...held('detection', 'swim'), verdict: 'invalid', reason: 'too late', witness } as const;
  const { metrics, metricBounds } = detections(1, 3);
  const bandwidth = { bytes_per_member_second: 2043, peak_bytes_per_second: 52_000, messages_per_member_second: 40 };
  const run = { verdict: 'invalid', exitCode: 1, properties: [...HELD, violated], metricBounds, ...SLOS } as const;
  const next = [{ label: 'report', text: 'runs/a/report.html' }] as const;
  const text = textOf({ ...run, metrics: { ...metrics, ...bandwidth } }, {}, { next, version: 'swim 2' });
  expect(text).not.toContain('\u001b');
  expect(text).toMatchInlineSnapshot(`
    "swim · 3 members · sim · 20 s
    tested: swim 2

    Faults
      loss-1  1-19 s  10 % · all links  827 of 8,399 messages affected (9.85 %)

    Properties  (--verbose shows the evidence and more metrics)
      ✗ swim         detection
      ✓ swim         convergence (members agreed)
      ✓ run          no-crash, fault-effect (faults took effect)
      - not checked  refutation (not claimed), broadcast-safety (no broadcast planned)

    Recovery  (the longest time observed)
      failure detection  > 12 s  from a crash until another member marked it dead; 3 of 4 never
                                 completed

    Cost per member  2.04 kB/s of payload sent on average, 52 kB/s at peak, 40 messages/s

    SLOs                                              measured  threshold
      ✗ failure detection   detection_ms.p50            > 12 s      < 4 s
          3 of 4 samples never completed
      ? failure detection   detection_ms.max            > 12 s     < 15 s
          3 of 4 samples never completed
          unknown: run longer
      ✓ bandwidth           bytes_per_member_second  2.04 kB/s  < 20 kB/s
      - partition recovery  merge_ms.max               not due     < 10 s
          no partition

    ✗ A failure was not detected in time
        detection (swim): too late
        n1 says  [31mn2 is dead

    ✗ Failure detection: detection_ms.p50 measured > 12 s, threshold < 4 s; 3 of 4 samples never
      completed

    ? Failure detection: detection_ms.max measured > 12 s, threshold < 15 s; 3 of 4 samples never
      completed; run longer

    report  runs/a/report.html
    invalid: 1 of 4 properties violated (detection); seed 42, exit code 1
    "
  `);
});

test('a backlog is a finding with its limit and its rates, also with --verbose', () => {
  const metrics = { offered_per_second: 100, carried_per_second: 75 };
  const text = textOf({ metrics, backlog: BACKLOG }, { isVerbose: true });
  expect(text.slice(text.indexOf('Notes'))).toMatchInlineSnapshot(`
    "Notes
      Operations: 100/s offered, 75/s carried, faults included.

    SLOs  none (the command init proposes some)

    ! The backlog grows, and the limit is the service's
        Workload broadcast: 100/s offered, 75/s carried; the time to reach all members rose from 90 ms
        to 2.7 s. Latency percentiles therefore only reflect the length of the run.
        Lower --rate, or make the service faster.

    valid: 3 properties hold; saturated; seed 42, exit code 0
    "
  `);
});

describe('latency', () => {
  test.each([
    [1, 0, ['1', '-', '-', '-', '1 ms', '0']],
    [19, 0, ['19', '10 ms', '-', '-', '19 ms', '0']],
    [20, 0, ['20', '10.5 ms', '19 ms', '-', '20 ms', '0']],
    [100, 0, ['100', '50.5 ms', '95 ms', '99 ms', '100 ms', '0']],
    [98, 2, ['100', '50.5 ms', '95 ms', '> 12 s', '> 12 s', '2']],
  ])('of %d samples that completed and %d that did not', (count, never, cells) => {
    expect(cellsOf(textOf(detections(count, never), { isVerbose: true }), 'detection_ms')).toEqual(cells);
  });

  test('an outage is shown with its bounds, unless there may have been none', () => {
    const outage = (low: number, high: number | null): string =>
      textOf({ metrics: { write_outage_ms: high ?? low }, metricBounds: { write_outage_ms: [low, high] } });
    expect(outage(3900, 4100)).toContain('write outage  3.9-4.1 s');
    expect(outage(3900, null)).toMatch(/write outage {2}> 3.9 s .*its end was not observed/);
    expect(outage(0, 100)).not.toContain('outage');
  });
});

describe('the result line', () => {
  const [missed, unknown, met] = SLOS.slos as [SloResult, SloResult, SloResult];
  const { slosLeftOut } = SLOS;
  const lacking = { ...held('detection', 'swim'), verdict: 'unknown' } as const;
  test.each<[Partial<RunVerdict>, string]>([
    [{}, 'valid: 3 properties hold'],
    [{ unpromised: ['swim'] }, 'valid: 3 default properties hold'],
    [{ slos: [met], slosLeftOut }, 'valid: 3 properties hold, 1 SLO met, 1 not due (merge_ms.max: no partition)'],
    [{ slosLeftOut, exitCode: 2 }, 'unknown: no SLO was due (merge_ms.max: no partition)'],
    [{ slos: [met, unknown], exitCode: 2 }, 'unknown: 1 of 2 SLOs unknown (detection_ms.max: run longer)'],
    [{ slos: [met, missed], exitCode: 3 }, 'failed: 1 of 2 SLOs missed (detection_ms.p50 > 12 s, threshold < 4 s)'],
    [{ ...SLOS, exitCode: 3 }, 'failed: 1 of 3 SLOs missed (detection_ms.p50), 1 unknown, 1 not due'],
    [
      { properties: [...HELD, lacking], verdict: 'unknown', exitCode: 2 },
      'unknown: 1 of 4 properties lacks evidence (detection)',
    ],
  ])('%#', (verdict, start) => {
    expect(lastLine(textOf(verdict))).toBe(`${start}; seed 42, exit code ${verdict.exitCode ?? 0}`);
  });

  test('has the colour of the exit code, but is amber with excused violations or an open property', () => {
    const lost = {
      ...held('lost-writes', 'swim'),
      verdict: 'not-applicable',
      violations: 3,
      beyondClaims: 'documented',
    } as const;
    const paint: Terminal['paint'] = (colour, text) => (colour === 'bold' ? text : `<${colour}>${text}`);
    const text = textOf({ properties: [...HELD, lost] }, { paint });
    expect(text).toContain('acknowledged writes were lost');
    expect(text).toContain('! Acknowledged writes were lost\n    lost-writes (swim)');
    expect(lastLine(text)).toMatch(/^<yellow>valid: .*3 violations excused/);
    const unchecked = { ...held('detection', 'swim'), verdict: 'not-applicable' } as const;
    expect(lastLine(textOf({ properties: [...HELD, unchecked] }, { paint }))).toMatch(/^<green>valid: .*1 not checked/);
    expect(lastLine(textOf({ properties: [...HELD, { ...unchecked, isOpen: true }] }, { paint }))).toMatch(
      /^<yellow>valid: /,
    );
    expect(lastLine(textOf({ ...SLOS, exitCode: 3 }, { paint }))).toMatch(/^<red>failed: /);
  });
});

test('an SLO that is just missed has enough digits to show it', () => {
  const slos = [{ metric: 'merge_ms.max', threshold: '< 2s', measured: 2001, status: 'missed' } as const];
  expect(cellsOf(textOf({ slos, exitCode: 3 }), 'merge_ms.max')).toEqual(['2.001 s', '< 2 s']);
});

test('JUnit has a failure for a missed SLO, an error for an unknown one, and skips one that is not due', () => {
  const xml = junit({ ...VALID, ...SLOS, exitCode: 3 }, 1);
  expect(xml).toContain('tests="7" failures="1" errors="1" skipped="1"');
  expect(xml).toMatch(/<failure type="slo" message="measured &gt; 12 s, .*3 of 4 samples never completed"/);
  expect(xml).toMatch(/<error type="unknown" message=".*run longer"/);
  expect(xml).toContain('<skipped message="no partition"/>');
});

test('a run that checked nothing of its subject gives the reasons', () => {
  const skipped = { ...held('detection', 'swim'), verdict: 'not-applicable', reason: 'nobody crashed' } as const;
  const text = textOf({ verdict: 'unknown', exitCode: 2, properties: [held('no-crash'), skipped] });
  expect(text).toContain('- detection (swim): nobody crashed');
  expect(lastLine(text)).toMatch(/^unknown: no property of the subject was checked/);
});

test('says that the host was overloaded, and with --verbose the reason of every property', () => {
  expect(textOf({ isOverloaded: true })).toContain('overloaded');
  expect(textOf({})).not.toContain('so it was');
  expect(textOf({}, { isVerbose: true }).split('so it was')).toHaveLength(HELD.length + 1);
});

test('names a stall if it was long or changed a result, in JUnit too', () => {
  const stall = 'n1 stalled for 400 ms';
  expect(textOf({ stall })).not.toContain(stall);
  expect(textOf({ stall, stalledMs: 1000 })).toContain(stall);
  const unknown = { ...held('detection', 'swim'), verdict: 'unknown', reason: `${stall}; it was late` } as const;
  const run = { verdict: 'unknown', exitCode: 2, properties: [...HELD, unknown], overrun: stall } as const;
  const text = textOf({ ...run, stall: 'a longer stall', isOverloaded: true });
  expect(text).toContain('detection (swim): possibly due to a stall of this machine: it was late');
  expect(text.split(stall)).toHaveLength(2);
  expect(junit({ ...VALID, ...run }, 1)).toContain(stall);
});

test.each([200, 80])('fits a terminal of %d columns, whatever the length of names and commands', (columns) => {
  const long = 'a-protocol-with-a-name-that-is-much-too-long';
  const reason = 'views differed '.repeat(20).trim();
  const violated = ['convergence', 'refutation', 'membership-legality', 'needless-failover', 'reinstatement'].map(
    (name) => ({ ...held(name, long), verdict: 'invalid' as const, reason }),
  );
  const slos = SLOS.slos.map((slo) => ({ ...slo, metric: `${long}/${slo.metric}` }));
  const command = `npm run nemesis -- --plan runs/${long}/plan.json --cluster sim --program './a --b ${long}'`;
  const run = { verdict: 'invalid', exitCode: 1, properties: violated, slos, ...detections(98, 2) } as const;
  const text = textOf(run, { columns }, { next: [{ label: 'replay', text: command }] });
  const lines = text.trim().split('\n');
  for (const line of lines.slice(0, -1)) expect(line.length, line).toBeLessThanOrEqual(Math.min(100, columns));
  expect(lastLine(text).length).toBeLessThanOrEqual(100);
  expect(text.replace(/ \\\n +/g, ' ')).toContain(command);
});
