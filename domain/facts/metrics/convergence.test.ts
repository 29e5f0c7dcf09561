import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { notDueReason, readMetric } from '../../model/results/measurements.ts';
import { Facts } from '../facts.ts';
import { MEMBERS, TestHistory } from '../history.testkit.ts';
import { measureRecoveries } from './convergence.ts';
import { MetricRecorder } from './recorder.ts';
import { reportedFor } from './sink.testkit.ts';

type Restart = 'with-state' | 'without-state' | 'never';
const kill = (restart: Restart): PlannedFault[] => [
  { id: 'f', type: 'kill', targets: ['n3'], restart, atMs: 1000, untilMs: 2000 },
];

/** A history of one protocol, `p`, that ends at 15 s. */
class Converging extends TestHistory {
  constructor(role: string, faults: readonly PlannedFault[] = []) {
    super({ channels: [{ name: 'p', role, converges: true }], faults });
    if (role === 'membership') for (const subject of MEMBERS) this.mark(1, MEMBERS, subject, 'alive');
  }

  mark(atMs: number, observers: readonly string[], subject: string, status: MemberStatus, subjectLife = 1): this {
    for (const observer of observers)
      this.observe(atMs, observer, 'p', { kind: 'status', subject, subjectLife, status, incarnation: 0 });
    return this;
  }

  write(atMs: number, key: string, version: string): this {
    const operation = this.invoke(atMs, 'n1', 'register', 'p', 'write', { key, value: version });
    this.observe(atMs, 'n1', 'p', { kind: 'apply', key, version, operation });
    return this.complete(atMs, operation, 'ok', { version });
  }

  writeUnreported(atMs: number): this {
    return this.complete(atMs, this.invoke(atMs, 'n1', 'register', 'p', 'write', { key: 'k', value: 1 }), 'ok', {
      version: 'v1',
    });
  }

  apply(atMs: number, key: string, version: string, ...members: string[]): this {
    for (const member of members) this.observe(atMs, member, 'p', { kind: 'apply', key, version });
    return this;
  }

  crash(): this {
    return this.fault(1000, 'f', 'kill', 'start').member('n3', 1000, 'crash');
  }

  poll(atMs: number, digests: string): this {
    for (const [index, member] of MEMBERS.entries()) this.view(atMs, member, atMs, 'p', digests[index] ?? '');
    return this;
  }

  heal(): this {
    return this.phase(10_000, 'heal');
  }

  measure() {
    const [context, recorder] = [this.context(), new MetricRecorder()];
    const facts = new Facts({ ...context, sink: recorder });
    for (const line of this.end(15_000).lines) facts.line(line);
    const measured = recorder.end({ ...context, facts, timeline: facts.timeline });
    const bounds = (scope: string) => {
      const name = `after:${scope}/convergence_ms.max`;
      const reading = readMetric(measured, name);
      return reading === undefined ? notDueReason(measured, name) : [reading.low, reading.high];
    };
    return { kill: bounds('kill'), load: bounds('load'), unequal: measured.metrics.channels_unequal };
  }
}

describe('membership', () => {
  it('waits for a member to start, to be listed in its new life, and to list the others', () => {
    const restarted = () =>
      new Converging('membership', kill('without-state')).crash().fault(2000, 'f', 'kill', 'end').up('n3', 2500, 2);
    const lists = (history: Converging, atMs: number) =>
      history.mark(atMs, ['n3'], 'n1', 'alive').mark(atMs, ['n3'], 'n2', 'alive');
    const listed = (history: Converging, atMs: number) => history.mark(atMs, ['n1', 'n2'], 'n3', 'alive', 2);
    expect(listed(lists(restarted(), 2600), 2900).heal().measure().kill).toEqual([900, 900]);
    expect(lists(listed(restarted(), 2600), 2800).heal().measure().kill).toEqual([800, 800]);
  });

  it('waits for a member that is still starting at the heal', () => {
    const late = () => {
      const history = new Converging('membership');
      history.lines.length = 0;
      history.up('n1', 0).up('n2', 0).mark(1, ['n1'], 'n2', 'alive').mark(1, ['n2'], 'n1', 'alive');
      return history.heal().up('n3', 12_000).mark(12_000, ['n3'], 'n1', 'alive').mark(12_000, ['n3'], 'n2', 'alive');
    };
    expect(late().mark(12_300, ['n1', 'n2'], 'n3', 'alive').measure().load).toEqual([2300, 2300]);
    expect(late().measure().load).toEqual([5000, Infinity]);
  });

  it('needs a member that is gone to be dead, not suspect, in all views', () => {
    const gone = () =>
      new Converging('membership', kill('never')).crash().mark(3000, ['n1', 'n2'], 'n3', 'suspect').heal();
    expect(gone().mark(10_400, ['n1', 'n2'], 'n3', 'dead').measure()).toEqual({
      kill: 'the fault is permanent',
      load: [400, 400],
      unequal: 0,
    });
    expect(gone().mark(10_400, ['n1'], 'n3', 'dead').measure()).toMatchObject({ load: [5000, Infinity], unequal: 1 });
  });

  it('of a real system includes its polled data, after the load', () => {
    const history = new Converging('membership').planned(5, 'n1', 'register', 'p', 'write', {}).heal();
    expect(history.poll(10_250, 'aab').poll(10_500, 'aaa').measure().load).toEqual([250, 500]);
  });
});

describe('data', () => {
  it('that a member had before it lost its state must reach it again', () => {
    const lost = () => {
      const history = new Converging('map', kill('without-state')).write(100, 'k', 'v1');
      return history.apply(110, 'k', 'v1', 'n2', 'n3').crash().fault(2000, 'f', 'kill', 'end').up('n3', 2000, 2);
    };
    expect(lost().apply(2700, 'k', 'v1', 'n3').heal().measure()).toEqual({
      kill: [700, 700],
      load: [0, 0],
      unequal: 0,
    });
    expect(lost().heal().measure()).toEqual({ kill: [13_000, Infinity], load: [5000, Infinity], unequal: 1 });
  });

  it('that is acknowledged after a fault counts only for later samples', () => {
    const history = new Converging('map', kill('with-state')).crash().fault(2000, 'f', 'kill', 'end');
    history.up('n3', 2000, 1, 2).write(9900, 'k', 'v1').heal().apply(10_300, 'k', 'v1', 'n2', 'n3');
    expect(history.measure()).toMatchObject({ kill: expect.stringContaining('no data'), load: [300, 300] });
  });

  describe('without apply lines', () => {
    const polled = (acknowledgedAtMs = 5) =>
      new Converging('map', kill('with-state'))
        .writeUnreported(acknowledgedAtMs)
        .crash()
        .fault(2000, 'f', 'kill', 'end')
        .up('n3', 2000, 1, 2)
        .heal();

    it('lies between the last unequal poll and the first from which views stay equal', () => {
      const history = polled().poll(10_100, 'aaa').poll(10_200, 'aba').poll(10_300, 'bbb').poll(10_400, 'bbb');
      expect(history.measure()).toEqual({ kill: [0, 8300], load: [200, 300], unequal: 0 });
    });

    it('is not due after a fault that ended before anything was acknowledged', () => {
      const measured = polled(3000).poll(10_100, 'aaa').measure();
      expect(measured).toMatchObject({ kill: expect.stringContaining('no data'), load: [0, 100] });
    });

    it('is censored if views stay unequal', () => {
      const never = { kill: [0, Infinity], load: [5000, Infinity], unequal: 1 };
      expect(polled().poll(15_000, 'aba').measure()).toEqual(never);
    });

    it('has neither a value nor a reason without polls', () => {
      expect(polled().measure()).toEqual({ kill: undefined, load: undefined, unequal: undefined });
    });
  });
});

describe('the clock', () => {
  const loss = (atMs: number, untilMs: number): PlannedFault => ({
    id: `l${atMs}`,
    type: 'loss',
    links: 'all',
    probability: 0.1,
    atMs,
    untilMs,
  });
  const partition = (atMs: number, untilMs: number): PlannedFault => ({
    id: `p${atMs}`,
    type: 'partition',
    shape: 'chosen',
    cuts: [{ from: ['n1'], to: ['n2'] }],
    atMs,
    untilMs,
  });
  const pause: PlannedFault = { id: 's', type: 'pause', targets: ['n1'], atMs: 1500, untilMs: 3000 };

  /** n2 and n3 lack a write that was acknowledged before these faults. */
  function written(...faults: PlannedFault[]): Converging {
    const history = new Converging('map', faults).write(100, 'k', 'v1');
    for (const { id, type, atMs, untilMs } of faults)
      history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
    return history;
  }
  const replicated = (...faults: PlannedFault[]) => written(...faults).apply(3400, 'k', 'v1', 'n2', 'n3');
  const ofWhole = <T>(all: Record<string, T>) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => !/_convergence_ms|recovery_ms/.test(key)));
  function report(history: TestHistory) {
    const { samples, values, notDue } = reportedFor(history.end(15_000), measureRecoveries);
    return { samples: ofWhole(samples), values, notDue: ofWhole(notDue) };
  }
  const [AFTER_LOSS, AFTER_LOAD] = ['p,after:loss/convergence_ms', 'p,after:load/convergence_ms'];

  it.each<[string, PlannedFault[], unknown[]]>([
    ['runs during more packet loss', [loss(1500, 3000)], [1400, 400]],
    ['waits for the end of a partition', [partition(1500, 3000)], [400]],
    ['waits for the end of a pause', [pause], [400]],
    ['waits for a partition that begins at the same moment', [partition(2000, 3000)], [400]],
    ['ignores a partition that has ended', [partition(500, 900)], [1400]],
    ['gives bounds if a partition interrupts it', [partition(500, 900), partition(2500, 3000)], [[500, 1400]]],
    ['is exact if the next partition begins after convergence', [partition(5000, 6000)], [1400]],
  ])('after packet loss %s', (_, others, expected) => {
    expect(report(replicated(loss(1000, 2000), ...others).heal()).samples[AFTER_LOSS]).toEqual(expected);
  });

  it('is censored when the first member is stopped at the end of the run', () => {
    const history = written(loss(1000, 2000), partition(2500, 3000)).heal().member('n3', 12_000, 'crash');
    const { samples, values } = report(history.member('n1', 14_000, 'stop'));
    expect([samples[AFTER_LOSS], samples[AFTER_LOAD]]).toEqual([[[12_000, Infinity]], [[4000, Infinity]]]);
    expect(values).toEqual({ channels_unequal: 1 });
  });

  it('does not start for a fault that is permanent, is not planned or never ends', () => {
    const history = new Converging('map', [...kill('never'), loss(1000, 2000)]).write(100, 'k', 'v1');
    history.apply(200, 'k', 'v1', 'n2', 'n3').crash().fault(2000, 'f', 'kill', 'end');
    history.fault(1000, 'l1000', 'loss', 'start').fault(1000, 'x', 'loss', 'start').fault(2000, 'x', 'loss', 'end');
    expect(report(history.heal())).toEqual({
      samples: { [AFTER_LOAD]: [0] },
      values: { channels_unequal: 0 },
      notDue: { 'after:kill/convergence_ms': 'the fault is permanent' },
    });
  });

  it('does not start for the load if the run ends before the heal', () => {
    expect(report(replicated(loss(1000, 2000)))).toEqual({ samples: { [AFTER_LOSS]: [1400] }, values: {}, notDue: {} });
  });

  it('stops for a protocol whose last poll was unequal, which still counts as unconverged', () => {
    expect(report(replicated().heal().poll(10_100, 'aab')).values).toEqual({ channels_unequal: 1 });
  });

  it.each<[string, string[], boolean, string[]]>([
    ['the plan has one member', ['n1'], true, []],
    ['convergence is not claimed', ['n1', 'n2'], false, []],
    ['no data was acknowledged that had to converge', ['n1', 'n2'], true, ['after:load/convergence_ms']],
  ])('is not due if %s', (reason, members, converges, more) => {
    const history = new TestHistory({ members, channels: [{ name: 'p', role: 'map', converges }] });
    const keys = ['p/convergence_ms', 'convergence_ms', 'channels_unequal', ...more];
    const notDue = Object.fromEntries(keys.map((key) => [key, reason]));
    expect(report(history.phase(10_000, 'heal'))).toEqual({ samples: {}, values: {}, notDue });
  });

  it('is not due only for the protocols that do not claim convergence', () => {
    const channels = ['p', 'q', 'r'].map((name) => ({ name, role: 'map', converges: name !== 'r' }));
    expect(report(new TestHistory({ channels })).notDue).toEqual({ 'r/convergence_ms': 'convergence is not claimed' });
  });
});
