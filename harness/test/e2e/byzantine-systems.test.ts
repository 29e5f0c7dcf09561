/** The verdicts on a real system with Byzantine members, from an adapter and a history that is written by hand. */
import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineSummary } from '../../../reports/summary/byzantine.ts';
import { checkers } from '../../../workloads/registry.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { createAnalyzer } from '../../run/analyzer.ts';

const MEMBERS = ['n1', 'n2', 'n3', 'n4'];
const MS = 1e6;
const ADAPTER = {
  name: 'kv',
  program: 'kv',
  workloads: ['membership', 'register'],
  isLinearizable: true,
  command() {},
  connect() {},
  bounds: () => ({ convergenceMs: 2000 }),
};

/** n1 has a twin from 2 s until the heal at 10 s. The final read is at 40 s, after every bound. */
class TwinRun extends TestHistory {
  packets = 100;
  /** By member, if they differ from the others'. Undefined stands for no response. */
  readonly finals = new Map<string, Data | undefined>();
  values: Record<string, Data> = { k0: 'old' };

  constructor() {
    const twin = { id: 'byzantine-1', type: 'twin', channel: 'kv', targets: ['n1'], peers: ['n4'] } as const;
    super({
      members: MEMBERS,
      channels: [{ name: 'kv', role: 'membership' }],
      faults: [{ ...twin, atMs: 2000, untilMs: 10_000 }],
    });
    this.fault(2000, twin.id, 'twin', 'start').phase(10_000, 'heal').fault(10_001, twin.id, 'twin', 'end');
    this.launched().write(100, 'n2', 'old').read(200, 'n3', 'old');
  }

  write(atMs: number, member: string, value: string, copy?: string): this {
    this.complete(atMs + 5, this.invoke(atMs, member, 'register', 'kv', 'write', { key: 'k0', value }), 'ok');
    for (const line of this.lines.slice(-2)) Object.assign(line, { copy });
    return this;
  }

  read(atMs: number, member: string, value: Data): this {
    return this.complete(atMs + 5, this.invoke(atMs, member, 'register', 'kv', 'read', { key: 'k0' }), 'ok', { value });
  }

  exit(atMs: number, member: string, reason = 'unexpected: exit code 2'): this {
    this.finals.set(member, undefined);
    return this.add({ type: 'member', time: atMs * MS, member, life: 1, event: 'crash', reason });
  }

  /** Write probes succeed through `before` until the twin starts, and through `after` from then on. */
  probes(before: readonly string[], after: readonly string[]): this {
    for (const member of MEMBERS) {
      const path = { type: 'probes', member, channel: 'kv', f: 'write', key: 0, gap: 0 } as const;
      this.add({ ...path, time: 2000 * MS, served: before.includes(member), from: 0, until: 2000 * MS });
      this.add({ ...path, time: 40_050 * MS, served: after.includes(member), from: 2000 * MS, until: 40_050 * MS });
    }
    return this;
  }

  analyze(fields: object = {}, isStrict = false) {
    this.phase(40_000, 'final');
    for (const member of MEMBERS) {
      const values = this.finals.has(member) ? this.finals.get(member) : this.values;
      if (values !== undefined) this.view(40_010, member, 1, 'kv', JSON.stringify(values), { alive: MEMBERS, values });
    }
    this.add({ type: 'effects', time: 40_100 * MS, counts: { 'byzantine-1': [100, this.packets] } }).end(40_100);
    const adapter = completeAdapter({ ...ADAPTER, ...fields }, 'kv.mjs');
    const claims = adapter.claims.map((one) => (isStrict ? { ...one, isStrict } : one));
    const plan: Plan = {
      ...this.plan,
      systemData: { isCompared: true },
    };
    const protocols = [Object.create(adapter, { claims: { value: claims } })];
    const analyzer = createAnalyzer(plan, 'netns', { protocols, checkers });
    const timeOf = (line: object): number => ('time' in line ? Number(line.time) : 0);
    for (const line of this.lines.toSorted((a, b) => timeOf(a) - timeOf(b))) analyzer.line(line);
    const analysis = analyzer.end();
    const named = (wanted: string): string[] =>
      analysis.properties.flatMap(({ name, verdict, violations }) =>
        (verdict === 'not-applicable' && violations > 0 ? 'excused' : verdict) === wanted ? name : [],
      );
    return {
      ...analysis,
      plan,
      valid: named('valid'),
      invalid: named('invalid'),
      unknown: named('unknown'),
      excused: named('excused'),
    };
  }
}

const CLEAN = { invalid: [], unknown: [], excused: [] };
const TOLERANT = { maxByzantine: (n: number) => (n - 1) / 3 };

describe('beyond the tolerance', () => {
  it('checks every claim, and passes those that held', () => {
    const result = new TwinRun().analyze();
    expect(result).toMatchObject(CLEAN);
    expect(result.valid).toEqual(expect.arrayContaining(['convergence', 'lost-writes', 'linearizability']));
  });

  it('counts and shows a lost write, and who acknowledged it', () => {
    const result = new TwinRun().write(5000, 'n1', 'new', 'n1-twin').analyze();
    expect(result).toMatchObject({ ...CLEAN, excused: ['lost-writes'], amounts: { lost_keys: [1, 1] } });
    const rows = result.byzantine && byzantineSummary(result.plan, result.byzantine).table.rows;
    expect(rows?.map(({ title, cells }) => [title, ...cells])).toEqual([
      ['n1', 'n2, n3', '0', '0', '0'],
      ['n1-twin', 'n4', '1', '1', '1'],
      ['correct members', '', '1', '1', '0'],
    ]);
  });

  it.each([{}, { claims: [claim('convergence')] }])('fails on a lost write only if strict: %#', (fields) => {
    const run = () => new TwinRun().write(5000, 'n4', 'new');
    expect(run().analyze(fields)).toMatchObject({ ...CLEAN, excused: ['lost-writes'] });
    expect(run().analyze(fields, true).invalid).toEqual(['lost-writes']);
  });

  it('excuses a stale read during the fault, but not before it', () => {
    expect(new TwinRun().read(5000, 'n4', null).analyze()).toMatchObject({ ...CLEAN, excused: ['linearizability'] });
    expect(new TwinRun().read(1000, 'n4', null).analyze().invalid).toEqual(['linearizability']);
  });

  it('does not excuse a value that nobody wrote', () => {
    expect(new TwinRun().read(5000, 'n4', 'invented').analyze().invalid.sort()).toEqual([
      'linearizability',
      'phantom-values',
    ]);
  });

  it('excuses nothing if the fault had no effect', () => {
    const run = Object.assign(new TwinRun().write(5000, 'n4', 'new'), { packets: 0 });
    expect(run.analyze()).toMatchObject({ invalid: ['lost-writes'], unknown: ['fault-effect'] });
  });

  it.each([
    ['n1', []],
    ['n4', ['convergence']],
  ])('compares the data of correct members only: %s differs', (member, invalid) => {
    const run = new TwinRun();
    run.finals.set(member, { k0: null });
    expect(run.analyze()).toMatchObject({ invalid, unknown: [], amounts: { diverged_keys: [invalid.length, 1] } });
  });
});

describe('within the tolerance', () => {
  it('excuses nothing', () => {
    expect(new TwinRun().write(5000, 'n4', 'new').analyze(TOLERANT).invalid).toEqual(['lost-writes']);
    expect(new TwinRun().read(5000, 'n4', null).analyze({ guarantees: TOLERANT }).invalid).toEqual(['linearizability']);
  });

  it('trusts a Byzantine member only once a correct one confirms it', () => {
    const run = () => new TwinRun().write(5000, 'n1', 'new', 'n1-twin').read(5500, 'n1', 'invented');
    expect(run().analyze(TOLERANT)).toMatchObject(CLEAN);
    expect(run().read(6000, 'n4', 'new').analyze(TOLERANT).invalid).toEqual(['lost-writes']);
  });

  it.each([-1, 'one', () => undefined])('refuses maxByzantine: %s', (maxByzantine) => {
    expect(() => new TwinRun().analyze({ maxByzantine })).toThrow(/maxByzantine/);
  });
});

it.each([
  [0, 11_000, 'valid'],
  [0, 20_000, 'invalid'],
  [1, 11_000, 'invalid'],
] as const)(
  'with maxByzantine %i, an accusation from 3 s to %i ms makes refutation %s',
  (maxByzantine, untilMs, verdict) => {
    const run = new TwinRun();
    const mark = (atMs: number, observer: string, subject: string, status: 'alive' | 'dead') =>
      run.observe(atMs, observer, 'kv', { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
    for (const observer of MEMBERS) for (const subject of MEMBERS) mark(1, observer, subject, 'alive');
    mark(3000, 'n4', 'n2', 'dead');
    mark(untilMs, 'n4', 'n2', 'alive');
    expect(run.analyze({ maxByzantine })[verdict]).toContain('refutation');
  },
);

describe('processes', () => {
  it('lets the Byzantine member exit, and stay listed', () => {
    const result = new TwinRun().exit(5000, 'n1').analyze();
    expect(result).toMatchObject({ ...CLEAN, amounts: { unready_members: [0, 3] } });
    expect(result.byzantine?.processes[0]).toMatchObject({ name: 'n1', exit: { atMs: 5000 } });
  });

  it('lets the cluster shut down only the Byzantine member', () => {
    const reason = 'ended by its own cluster: name conflict';
    expect(new TwinRun().exit(5000, 'n1', reason).analyze()).toMatchObject(CLEAN);
    expect(new TwinRun().exit(5000, 'n2', reason).analyze().invalid).toContain('survival');
  });

  it.each([
    [2500, false],
    [9000, true],
  ])('remarks on a copy that is up at %i ms: %s', (atMs, isLate) => {
    const { plan, byzantine } = new TwinRun()
      .add({ type: 'non-member', time: atMs * MS, name: 'n1-twin', event: 'up' })
      .analyze();
    expect(byzantine && byzantineSummary(plan, byzantine).remarks.join().includes('n1-twin')).toBe(isLate);
  });

  it('counts its exit before the fault, and that of a correct member', () => {
    expect(new TwinRun().exit(1000, 'n1').analyze().invalid).toContain('no-crash');
    expect(new TwinRun().exit(5000, 'n2').analyze().invalid).toContain('no-crash');
  });

  it.each([
    ['n1', []],
    ['n2', ['responsiveness']],
  ])('lets only the Byzantine member hang: %s', (member, invalid) => {
    const run = new TwinRun();
    run.finals.set(member, undefined);
    run.add({ type: 'process', time: 6000 * MS, member, life: 1, event: 'unresponsive', since: 5000 * MS });
    expect(run.analyze()).toMatchObject({ invalid, unknown: [] });
  });

  it.each([
    [MEMBERS, ['n2', 'n3', 'n4'], 'valid'],
    [MEMBERS, ['n1', 'n2', 'n3'], 'invalid'],
    [['n2'], ['n3'], 'valid'],
    [['n2'], [], 'invalid'],
  ] as const)('if %j served before and %j after, availability is %s', (before, after, verdict) => {
    expect(new TwinRun().probes(before, after).analyze()[verdict]).toContain('final-availability');
  });
});
