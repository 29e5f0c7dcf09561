import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { type Measurements, notDueReason, readMetric } from '../../model/results/measurements.ts';
import { TestHistory } from '../history.testkit.ts';
import { MEMBERSHIP_METRICS } from './declarations/membership.ts';
import { MetricRecorder } from './recorder.ts';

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

  it('include the timeouts of an observer that has just resumed', () => {
    const fixture = formed().member('n1', 2000, 'pause').member('n1', 5000, 'resume');
    expect(fixture.marks('n1', 'n2', { 5001: 'dead', 5100: 'alive' }).mistakes()).toEqual([1, 1]);
    expect(fixture.marks('n3', 'n1', { 5001: 'dead' }).mistakes()).toEqual([1, 1]);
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

describe('the longest undetected crash', () => {
  const crashed = () =>
    formed().member('n4', 1000, 'crash').marks('n1', 'n4', { 1500: 'dead' }).marks('n2', 'n4', { 1600: 'dead' });

  it.each<[string, Fixture, object]>([
    ['0 if all observers detected it', crashed().marks('n3', 'n4', { 1700: 'dead' }), { low: 0, high: 0 }],
    ['the downtime if one missed it', crashed().up('n4', 3000, 1, 2), { low: 2000, high: 2000 }],
    ['censored while the member is down', crashed(), { low: 11_000, high: Infinity }],
  ])('is %s', (_, fixture, expected) => {
    expect(fixture.read('unnoticed_death_ms')).toMatchObject(expected);
    expect(fixture.read('swim/first_detection_ms.max')?.value).toBe(500);
  });
});

describe('the time in which views were wrong', () => {
  const ISOLATED = partition(['n1', 'n2', 'n3'], ['n4']);
  /** The views across the partition are wrong for 600 ms after its start, and for 300 ms after its end. */
  function isolated(...faults: PlannedFault[]): Fixture {
    const fixture = formed(ISOLATED, ...faults);
    for (const other of ['n1', 'n2', 'n3'])
      fixture.marks(other, 'n4', { 2500: 'dead', 5300: 'alive' }).marks('n4', other, { 2600: 'dead', 5100: 'alive' });
    return fixture;
  }
  const timesOf = (fixture: Fixture, scope = '') =>
    ['wrong_views_ms', 'bystander_wrong_views_ms'].map((name) => fixture.read(`${scope}${name}.max`)?.value);

  it.each<[string, Fixture, number[]]>([
    ['is the detection and the recovery', isolated(), [900, 0]],
    ['includes a relapse', isolated().marks('n1', 'n4', { 7000: 'dead', 8000: 'alive' }), [1900, 0]],
    ['counts bystanders apart', isolated().marks('n1', 'n2', { 5200: 'suspect', 5600: 'alive' }), [1200, 400]],
    ['leaves out what precedes the fault', isolated().marks('n1', 'n2', { 500: 'dead', 900: 'alive' }), [900, 0]],
    ['is the whole partition if nobody notices it', formed(ISOLATED), [3000, 0]],
  ])('%s', (_, fixture, expected) => {
    expect(timesOf(fixture)).toEqual(expected);
  });

  it('belongs to the fault that it follows', () => {
    const fixture = isolated({ id: 'z', type: 'pause', targets: ['n1'], atMs: 7000, untilMs: 7200 });
    fixture.member('n1', 7000, 'pause').member('n1', 7200, 'resume').marks('n2', 'n3', { 8000: 'dead', 8050: 'alive' });
    expect(timesOf(fixture, 'during:partition/')).toEqual([900, 0]);
    expect(timesOf(fixture, 'during:pause/')).toEqual([250, 50]);
  });

  it('is censored if a view stays wrong', () => {
    const fixture = isolated().marks('n1', 'n2', { 9000: 'dead' });
    expect(fixture.read('bystander_wrong_views_ms.max')).toMatchObject({ low: 3000, high: Infinity });
  });
});

it.each<[Fixture, Record<string, string>]>([
  [
    formed(),
    {
      detection_ms: 'no member crashed',
      partition_detection_ms: 'no partition was injected',
      return_ms: 'no member restarted',
      merge_ms: 'no partition healed',
      wrong_views_ms: 'no fault was injected',
    },
  ],
  [
    formed(partition(['n1'], ['n4'])),
    {
      detection_ms: 'no member crashed; see partition_detection_ms',
      partition_detection_ms: 'no partition made a listed member unreachable',
    },
  ],
  [
    formed({ id: 'l', type: 'loss', links: 'all', probability: 0.9, atMs: 500, untilMs: 11_000 })
      .member('n4', 1000, 'crash')
      .up('n4', 3000, 1, 2),
    {
      detection_ms: 'no running member that listed a crashed one as alive stayed connected to it',
      return_ms: 'no running member was connected to a restarted one',
      bystander_wrong_views_ms: 'no fault left two members untouched',
    },
  ],
])('a metric that is not due says why (%#)', (fixture, reasons) => {
  const measured = fixture.measure();
  for (const [name, reason] of Object.entries(reasons))
    expect([name, `swim/${name}`].map((key) => notDueReason(measured, key))).toEqual([reason, reason]);
});
