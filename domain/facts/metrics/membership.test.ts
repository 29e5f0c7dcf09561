import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { type Measurements, notDueReason, readMetric } from '../../model/results/measurements.ts';
import type { CheckContext } from '../checker.ts';
import { TestHistory } from '../history.testkit.ts';
import { MEMBERSHIP_METRICS } from './declarations/membership.ts';
import { measureMembership } from './membership.ts';
import { MetricRecorder } from './recorder.ts';
import { reportedBy } from './sink.testkit.ts';

const MEMBERS = ['n1', 'n2', 'n3', 'n4'];

/** Blocks the links between two sides from 2 s to 5 s. */
function partition(a: string[], b: string[]): PlannedFault {
  const cuts = [
    { from: a, to: b },
    { from: b, to: a },
  ];
  return { id: 'p', type: 'partition', shape: 'chosen', atMs: 2000, untilMs: 5000, cuts };
}
const HALVES = partition(['n1', 'n2'], ['n3', 'n4']);

/** The load ends at 10 s and the run at 12 s. Lines may be added in any order. */
class Fixture extends TestHistory {
  constructor(faults: readonly PlannedFault[] = [], role = 'membership') {
    super({ members: MEMBERS, channels: [{ name: 'swim', role }], faults });
    for (const { id, type, atMs, untilMs } of faults)
      this.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
    this.phase(10_000, 'heal').end(12_000);
  }

  formed(): this {
    for (const a of MEMBERS) for (const b of MEMBERS) if (a !== b) this.marks(a, b, { 1: 'alive' });
    return this;
  }

  marks(observer: string, subject: string, statusByMs: Record<number, MemberStatus>): this {
    for (const [ms, status] of Object.entries(statusByMs))
      this.observe(Number(ms), observer, 'swim', { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
    return this;
  }

  measure(): Measurements {
    const context = this.context();
    const timeOf = (line: object): number => ('time' in line ? Number(line.time) : 0);
    for (const line of this.lines.toSorted((a, b) => timeOf(a) - timeOf(b))) context.facts.line(line);
    return new MetricRecorder().end(context);
  }

  read(name: string) {
    return readMetric(this.measure(), name);
  }

  /** The number of false positives and of false suspicions, if all members were up for the whole load. */
  mistakes(): number[] {
    const rates = ['false_deaths_per_member_hour', 'false_suspicions_per_member_hour'];
    return rates.map((name) => Math.round((Number(this.read(name)?.value) * 40) / 3600));
  }
}

const formed = (...faults: PlannedFault[]): Fixture => new Fixture(faults).formed();

describe('a metric without a value', () => {
  it('is not due without a membership protocol', () => {
    const measured = new Fixture([HALVES], 'map').member('n4', 1000, 'crash').measure();
    for (const { name } of MEMBERSHIP_METRICS) expect(notDueReason(measured, name)).toBe('no membership protocol runs');
  });

  it('is due if the event occurred and the protocol reported no status', () => {
    const measured = new Fixture([HALVES]).member('n4', 1000, 'crash').up('n4', 7000, 1, 2).measure();
    for (const { name } of MEMBERSHIP_METRICS) {
      for (const key of [name, `swim/${name}`])
        expect([measured.metrics[key], notDueReason(measured, key)], key).toEqual([undefined, undefined]);
    }
  });
});

describe('detection', () => {
  it('leaves out observers that were paused or went down before they detected the crash', () => {
    const fixture = formed().member('n4', 1000, 'crash').marks('n1', 'n4', { 1500: 'suspect', 3000: 'dead' });
    fixture.member('n2', 2000, 'pause').member('n2', 8000, 'resume').marks('n2', 'n4', { 8100: 'dead' });
    fixture.member('n1', 4000, 'pause').member('n3', 2000, 'crash');
    expect(fixture.read('detection_ms.max')).toMatchObject({ count: 1, value: 2000, never: 0 });
  });

  it('is censored at the restart if the observer only learns of the next life', () => {
    const fixture = formed().member('n4', 1000, 'crash').up('n4', 3000, 2);
    fixture.observe(3100, 'n1', 'swim', {
      kind: 'status',
      subject: 'n4',
      subjectLife: 2,
      status: 'alive',
      incarnation: 0,
    });
    expect(fixture.read('detection_ms.min')).toMatchObject({ count: 3, never: 3, low: 2000 });
  });
});

describe('rejoin', () => {
  const restarted = (...faults: PlannedFault[]): Fixture =>
    formed(...faults)
      .member('n4', 1000, 'crash')
      .up('n4', 3000, 1, 2);

  it('is 0 for an observer that never noticed, and censored for one that never lists the member again', () => {
    const fixture = restarted().marks('n1', 'n4', { 2000: 'dead', 3500: 'alive' }).marks('n2', 'n4', { 2000: 'dead' });
    expect(fixture.measure().metrics.return_ms).toMatchObject({ count: 3, never: 1, min: 0, p50: 500, max: 9000 });
  });

  it('is not 0 for an observer that listed the member only before its own restart', () => {
    const fixture = restarted().member('n1', 1500, 'crash').up('n1', 2000, 1, 2).marks('n1', 'n4', { 4400: 'alive' });
    expect(fixture.read('return_ms.max')?.value).toBe(1400);
  });

  it.each([
    ['waits for a new address', { address: 'b' }, {}, { never: 2, min: 700 }],
    ['waits for a new id', { id: 'y' }, {}, { never: 2, min: 700 }],
    [
      'waits for a new address that the member does not advertise',
      { address: 'b' },
      { address: 'a', host: 'b' },
      { never: 2, min: 700 },
    ],
    ['is 0 if the entry is still right', {}, {}, { max: 0 }],
  ])('%s', (_, change, own, expected) => {
    const old = { kind: 'entry', id: 'x', subject: 'n4', status: 'alive', address: 'a' } as const;
    const fixture = restarted();
    for (const member of MEMBERS) fixture.observe(1, member, 'swim', old);
    fixture
      .observe(3001, 'n4', 'swim', { ...old, ...change, ...own })
      .observe(3700, 'n1', 'swim', { ...old, ...change });
    expect(fixture.measure().metrics.return_ms).toMatchObject({ count: 3, ...expected });
  });

  const launch = (ms: number) => ({ type: 'process', event: 'start', member: 'n4', life: 1, time: ms * 1e6 }) as const;
  const relaunched = (...faults: PlannedFault[]) =>
    formed(...faults)
      .member('n4', 1000, 'crash')
      .add(launch(3000));

  it('includes the startup of a real process, whether or not an observer noticed the restart', () => {
    const fixture = relaunched().up('n4', 9000, 1, 2).marks('n1', 'n4', { 2000: 'dead', 9500: 'alive' });
    fixture.marks('n2', 'n4', { 2000: 'dead', 8900: 'alive' });
    expect(fixture.measure().metrics.return_ms).toMatchObject({ count: 3, min: 6000, p50: 6000, max: 6500 });
  });

  it('leaves out the part of a startup in which the link was blocked', () => {
    expect(relaunched(HALVES).up('n4', 9000, 1, 2).measure().metrics.return_ms).toMatchObject({ min: 4000, max: 6000 });
  });

  it('counts from the last launch if a process was killed during its startup', () => {
    const fixture = relaunched().member('n4', 4000, 'crash').add(launch(8000)).up('n4', 9000, 1, 2);
    expect(fixture.read('return_ms.max')?.value).toBe(1000);
  });

  it('is censored if the new process never responds', () => {
    expect(relaunched().measure().metrics.return_ms).toMatchObject({ count: 3, never: 3, max: 9000 });
  });

  it('starts when a partition between the two ends', () => {
    const fixture = restarted(HALVES).marks('n1', 'n4', { 1900: 'dead', 5200: 'alive' });
    expect(fixture.read('return_ms.max')?.value).toBe(200);
  });

  it('covers updates about the crash that arrive after the restart', () => {
    const fixture = restarted().marks('n1', 'n4', { 2000: 'dead', 6000: 'alive' });
    fixture.marks('n2', 'n4', { 5500: 'dead', 6100: 'alive' });
    expect(fixture.mistakes()).toEqual([0, 0]);
    expect(fixture.marks('n3', 'n4', { 7500: 'dead' }).mistakes()).toEqual([1, 1]);
  });
});

describe('mistakes', () => {
  it('about one member count once while they overlap', () => {
    const fixture = formed().marks('n1', 'n4', { 1000: 'suspect', 2000: 'dead', 4000: 'alive' });
    fixture.marks('n2', 'n4', { 3000: 'dead', 5000: 'alive' }).marks('n3', 'n4', { 4500: 'dead', 6000: 'alive' });
    expect(fixture.mistakes()).toEqual([1, 1]);
    fixture.marks('n1', 'n4', { 6500: 'dead' }).marks('n1', 'n3', { 3000: 'dead' });
    expect(fixture.mistakes()).toEqual([3, 3]);
  });

  it('include what spreads by gossip within one side after a partition', () => {
    const fixture = formed(HALVES).marks('n1', 'n4', { 3000: 'dead', 7000: 'alive' });
    expect(fixture.marks('n3', 'n4', { 6800: 'dead', 7500: 'alive' }).mistakes()).toEqual([1, 1]);
    expect(fixture.read('merge_ms.max')?.value).toBe(2500);
    expect(fixture.marks('n2', 'n4', { 8600: 'dead', 9000: 'alive' }).mistakes()).toEqual([2, 2]);
    // The views had not stayed right.
    expect(fixture.read('merge_ms.max')?.value).toBe(4000);
  });

  it('include a mark at the same moment as one that a partition caused', () => {
    const fixture = formed(partition(['n1'], ['n4']));
    expect(fixture.marks('n1', 'n4', { 3000: 'dead' }).marks('n3', 'n4', { 3000: 'dead' }).mistakes()).toEqual([1, 1]);
  });

  it('are divided by the time in which members were up and not leaving', () => {
    const fixture = formed().member('n2', 6000, 'leave').member('n2', 9000, 'stop').marks('n1', 'n4', { 1000: 'dead' });
    expect(fixture.read('false_deaths_per_member_hour')?.value).toBeCloseTo(3600 / 36);
  });

  it.each([HALVES, partition(['n1'], ['n4'])])('include a mark over a healthy link during a partition', (fault) => {
    const fixture = formed(fault).marks('n1', 'n4', { 3000: 'dead', 5100: 'alive' });
    expect(fixture.marks('n3', 'n4', { 3500: 'dead', 5200: 'alive' }).mistakes()).toEqual([1, 1]);
    expect(fixture.read('refutation_ms.max')).toMatchObject({ count: 2, value: 1700 });
  });

  it('exclude the timeouts of an observer that has just resumed', () => {
    const fixture = formed().member('n1', 2000, 'pause').member('n1', 5000, 'resume');
    expect(fixture.marks('n1', 'n2', { 5001: 'dead', 5100: 'alive' }).mistakes()).toEqual([0, 0]);
    expect(fixture.marks('n1', 'n3', { 6500: 'dead' }).mistakes()).toEqual([1, 1]);
  });

  it.each([
    [0.5, 1],
    [0.6, 0],
  ])('at a loss rate of %d number %d', (probability, count) => {
    const fixture = formed({ id: 'l', type: 'loss', links: 'all', probability, atMs: 2000, untilMs: 5000 });
    expect(fixture.marks('n1', 'n2', { 3000: 'dead' }).mistakes()).toEqual([count, count]);
  });
});

describe('refutation', () => {
  it('ignores a suspicion that begins after the load', () => {
    const measured = formed().marks('n1', 'n2', { 11990: 'suspect' }).measure();
    expect(notDueReason(measured, 'refutation_ms.max')).toBeDefined();
  });

  it('counts a wait that a crash interrupts only if it was by far the slowest', () => {
    const crashAt = (ms: number) =>
      formed()
        .marks('n1', 'n2', { 1000: 'suspect', 3000: 'alive' })
        .marks('n1', 'n4', { 4000: 'suspect' })
        .member('n4', ms, 'crash')
        .read('refutation_ms.max');
    expect(crashAt(7500)).toMatchObject({ count: 1, never: 0, value: 2000 });
    expect(crashAt(9000)).toMatchObject({ count: 2, never: 1, value: 5000 });
  });
});

describe('partition recovery', () => {
  it('is not due, rather than 0, if no partition healed', () => {
    expect(notDueReason(formed().measure(), 'partitions_unmerged')).toBe('no partition healed');
  });

  it('waits for suspicions, and is censored if one never ends', () => {
    const fixture = formed(HALVES).marks('n1', 'n3', { 3000: 'suspect', 5400: 'alive' });
    expect(fixture.read('merge_ms.max')).toMatchObject({ value: 400, never: 0 });
    fixture.marks('n2', 'n3', { 3000: 'suspect' });
    expect(fixture.read('merge_ms.max')).toMatchObject({ value: 7000, never: 1 });
    expect(fixture.read('partitions_unmerged')?.value).toBe(1);
  });
});

it('times a detection from the signal, even if it precedes the recorded exit', () => {
  const history = new Fixture([
    { id: 'k', type: 'kill', targets: ['n4'], restart: 'never', atMs: 2000, untilMs: 9000 },
  ]);
  history.formed().member('n4', 2050, 'crash');
  history.marks('n1', 'n4', { 2020: 'dead' }).marks('n2', 'n4', { 2030: 'dead' }).marks('n3', 'n4', { 2100: 'dead' });
  const measured = history.measure();
  const keys = ['detection_ms.count', 'detection_ms.min', 'detection_ms.max', 'false_deaths_per_member_hour'];
  expect(keys.map((key) => readMetric(measured, key)?.value)).toEqual([3, 20, 100, 0]);
});

it('does not count a mark as a detection once the failed host is back and resets connections', () => {
  const history = new Fixture([
    { id: 'h', type: 'host-failure', targets: ['n4'], restart: 'with-state', atMs: 2000, untilMs: 4000 },
  ]);
  history.formed().member('n4', 2000, 'crash').up('n4', 4500, 1, 2);
  for (const observer of ['n1', 'n2', 'n3']) history.marks(observer, 'n4', { 4100: 'dead', 4600: 'alive' });
  expect(readMetric(history.measure(), 'detection_ms.min')).toMatchObject({ low: 2000, high: Infinity });
});

describe('the findings of failure detectors', () => {
  const MS = 1e6;
  const HOUR = 3.6e12;
  const ns = (...ms: number[]): number[] => ms.map((each) => each * MS);
  const NONE = { completed: [], never: [] };
  const crash = (detectedMs: number[], missed = 0, watchedMs = 0, hasRestarted = true) => ({
    detected: ns(...detectedMs),
    missedBy: MEMBERS.slice(0, missed),
    watchedNs: watchedMs * MS,
    hasRestarted,
  });
  const sourceWith = (...partitionEnds: number[]) => ({
    separations: { partitions: partitionEnds },
    timeline: { lastTime: 10, faults: partitionEnds.map((until) => ({ kind: 'partition', until })) },
  });
  const accuracy = (falseSuspicions: number, falsePositives: number) => ({
    refutations: NONE,
    falseSuspicions,
    falsePositives,
    flaps: 1,
  });
  const QUIET = {
    isObserved: true,
    source: sourceWith(),
    detections: [],
    partitionDetections: { detected: [], slowest: new Map(), missed: [] },
    rejoins: NONE,
    accuracy: accuracy(0, 0),
    recoveries: [],
  };

  /**
   * The protocols are named `a` and `b`. Each member has a list of uptimes in hours, and the load ends after 2 hours.
   */
  function measure(findings: object[], hours: [number, number][][] = []) {
    const detectors = new Map(findings.map((each, index) => ['ab'[index], { ...QUIET, ...each }]));
    const uptimes = new Map(
      hours.map((all, member) => [
        member,
        all.map(([from, until]) => ({ from: from * HOUR, until: until * HOUR, endedBy: 'end' })),
      ]),
    );
    const timeline = { uptimes, actualUptimes: uptimes, healedAt: 2 * HOUR, lastTime: 9 * HOUR };
    return reportedBy((sink) => measureMembership(sink, { facts: { detectors }, timeline } as unknown as CheckContext));
  }

  it('become samples in ms, which are censored if the event never completed', () => {
    const { samples, values } = measure([
      {
        source: sourceWith(5),
        detections: [crash([30, 20], 2, 900), crash([], 1, 700), crash([40], 0, 5000), crash([], 0, 6000)],
        partitionDetections: { detected: ns(50), slowest: new Map(), missed: [[60 * MS, 2]] },
        rejoins: { completed: ns(70), never: ns(80) },
        accuracy: { ...accuracy(0, 0), refutations: { completed: ns(90), never: ns(100) } },
      },
      { isObserved: false, detections: [crash([1])] },
    ]);
    const never = (ms: number) => [ms, Infinity];
    expect(samples).toEqual({
      'a/detection_ms': [30, 20, never(900), never(900), never(700), 40],
      'a/first_detection_ms': [20, never(700), 40],
      'a/partition_detection_ms': [50, never(60), never(60)],
      'a/return_ms': [70, never(80)],
      'a/refutation_ms': [90, never(100)],
    });
    expect(values).toEqual({ 'a/unnoticed_death_ms': 900, unnoticed_death_ms: 900 });
  });

  it.each<[string, object[], unknown]>([
    ['0 if all observers detected the crash', [crash([30], 0, 900, false)], 0],
    ['the downtime if one of two observers missed it', [crash([30], 1, 900)], 900],
    ['censored while a missed member is down', [crash([], 1, 900), crash([], 1, 700, false)], [900, 900, null]],
    ['absent without observers', [crash([], 0, 900)], undefined],
  ])('the longest undetected crash is %s', (_, detections, expected) => {
    expect(measure([{ detections }]).values.unnoticed_death_ms).toEqual(expected);
  });

  it('give rates of mistakes per member-hour of load', () => {
    const hours: [number, number][][] = [
      [[0, 9]],
      [
        [0.5, 1],
        [1.5, 9],
      ],
      [[1, 9]],
      [[3, 9]],
    ];
    expect(measure([{ accuracy: accuracy(8, 2) }, { accuracy: accuracy(12, 4) }], hours).values).toEqual({
      'a/false_suspicions_per_member_hour': 2,
      'a/false_deaths_per_member_hour': 0.5,
      'b/false_suspicions_per_member_hour': 3,
      'b/false_deaths_per_member_hour': 1,
      false_suspicions_per_member_hour: 5,
      false_deaths_per_member_hour: 1.5,
      'a/flaps_per_member_hour': 0.25,
      'b/flaps_per_member_hour': 0.25,
      flaps_per_member_hour: 0.5,
    });
  });

  const NO_SUSPICION = 'no running, connected member was suspected during the load';

  it('are not due if their events did not occur', () => {
    const reasons = {
      detection_ms: 'no member crashed',
      first_detection_ms: 'no member crashed',
      unnoticed_death_ms: 'no member crashed',
      partition_detection_ms: 'no partition was injected',
      return_ms: 'no member restarted',
      refutation_ms: NO_SUSPICION,
      merge_ms: 'no partition healed',
    };
    expect(measure([{}], [[[0, 9]]]).notDue).toEqual({
      ...reasons,
      ...Object.fromEntries(Object.entries(reasons).map(([key, reason]) => [`a/${key}`, reason])),
      partitions_unmerged: 'no partition healed',
    });
  });

  it('are not due if the events occurred, but gave no sample', () => {
    const { notDue } = measure(
      [{ detections: [crash([])], source: sourceWith(5) }, {}],
      [
        [[0, 9]],
        [
          [0, 1],
          [2, 9],
        ],
      ],
    );
    expect(Object.fromEntries(Object.entries(notDue).filter(([key]) => !key.includes('/')))).toEqual({
      detection_ms: 'no running member that listed a crashed one as alive stayed connected to it',
      first_detection_ms: notDue.detection_ms,
      unnoticed_death_ms: notDue.detection_ms,
      partition_detection_ms: 'no partition made a listed member unreachable',
      return_ms: 'no running member was connected to a restarted one',
      refutation_ms: NO_SUSPICION,
    });
  });

  it('point to partition detection if only a partition was injected', () => {
    const { notDue, values } = measure([{ source: sourceWith(Infinity) }]);
    expect([notDue.detection_ms, values]).toEqual(['no member crashed; see partition_detection_ms', {}]);
  });
});
