import { describe, expect, it } from 'vitest';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { Exemptions, NO_EXEMPTIONS } from '../common/exemptions.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { finalVersion, finalViewsOf, registerAmounts } from './final-versions.ts';

const BYZANTINE: PlannedFault = {
  id: 'b',
  type: 'byzantine',
  targets: ['n3'],
  channel: 'map',
  behaviour: 'forge',
  atMs: 0,
  untilMs: 9000,
};

class Replicas extends Scenario {
  constructor(...faults: PlannedFault[]) {
    super({ channels: [{ name: 'map', role: 'map' }], faults });
  }

  /** The value of a version is its name. */
  operate(f: string, key: string, version: string, member = 'n1', outcome: 'ok' | 'info' = 'ok'): this {
    const atMs = 100 * (this.operations.length + 1);
    const op = this.invoke(atMs, member, 'register', 'map', f, { key, value: version });
    this.observe(atMs, member, 'map', { kind: 'apply', key, version, ...(f !== 'read' && { operation: op }) });
    return this.complete(atMs + 10, op, outcome, { version, value: version });
  }

  final(member: string, versions: Readonly<Record<string, string>> = {}, atMs = 20_000, round = 0): this {
    const view: Data = Object.fromEntries(Object.entries(versions).map(([key, version]) => [key, [version, version]]));
    return this.view(atMs, member, round, 'map', member, view);
  }

  get inputs() {
    const context = this.replay();
    const history = context.facts.writes.get('map');
    if (history === undefined) throw new Error('the map has no history');
    return [context, history] as const;
  }
}

describe('final views', () => {
  it('are present or missing, and the earliest is timed', () => {
    const run = new Replicas().final('n1', {}, 19_000).final('n3', {}, 18_000).finish();
    expect(finalViewsOf(...run.inputs, NO_EXEMPTIONS)).toEqual({ present: [0, 2], missing: ['n2'], earliest: 18e9 });
  });

  it('are missing if they are from an earlier life, and not due from a member that is down or Byzantine', () => {
    const run = new Replicas(BYZANTINE).final('n1', {}, 1000).member('n1', 2000, 'crash').up('n1', 3000, 2);
    expect(finalViewsOf(...run.member('n2', 2000, 'crash').finish().inputs, NO_EXEMPTIONS)).toEqual({
      present: [],
      missing: ['n1'],
      earliest: Infinity,
    });
  });

  it('are not due from a member that is exempt at the final reads', () => {
    const exemptions = new Exemptions([
      { why: 'stranded', members: ['n1'], fromMs: 15_000 },
      { why: 'stranded', members: ['n2'], fromMs: 15_000, untilMs: 16_000 },
    ]);
    expect(finalViewsOf(...new Replicas().finish().inputs, exemptions).missing).toEqual(['n2', 'n3']);
  });
});

it.each<readonly [string, Record<string, string>, number]>([
  ['write', { k: 'v1' }, 0],
  ['write', {}, -1],
  ['delete', {}, 0],
  ['delete', { k: 'v2' }, 1],
])('after a %s of version 0, a final view of %j has version %i', (f, versions, expected) => {
  const [, history] = new Replicas().operate(f, 'k', 'v1').final('n1', versions).finish().inputs;
  expect([0, 1].map((member) => finalVersion(history, member, 0))).toEqual([expected, -1]);
});

describe('amounts of a map', () => {
  const amountsOf = (run: Replicas) => registerAmounts(...run.finish().inputs);

  it('count a key as lost if no member has its newest version, and as diverged if members differ', () => {
    const run = new Replicas().operate('write', 'a', 'a2').operate('write', 'a', 'a1', 'n2');
    for (const key of 'bcde') run.operate('write', key, `${key}1`);
    run
      .final('n1', { a: 'a1', b: 'b1', c: 'c1', d: 'd1', e: 'e1' })
      .final('n2', { a: 'a1', c: 'c2', d: 'd1', e: 'e1' });
    expect(amountsOf(run)).toEqual([
      ['lost_keys', 1, 5],
      ['diverged_keys', 2, 5],
    ]);
  });

  it('skip indeterminate writes and those of Byzantine members, and need two views to diverge', () => {
    const run = new Replicas(BYZANTINE).operate('write', 'a', 'a1', 'n1', 'info').operate('write', 'b', 'b1', 'n3');
    expect(amountsOf(run.operate('write', 'c', 'c1').final('n1'))).toEqual([['lost_keys', 1, 1]]);
  });

  it('count no key without a final view, or in an incomplete run', () => {
    const written = () => new Replicas().operate('write', 'a', 'a1');
    const none = [
      ['lost_keys', 0, 0],
      ['diverged_keys', 0, 0],
    ];
    expect(amountsOf(written())).toEqual(none);
    expect(registerAmounts(...written().final('n1').final('n2').inputs)).toEqual(none);
  });

  it('count stale reads if reads are planned', () => {
    const run = new Replicas().operate('write', 'a', 'a2').operate('read', 'a', 'a2').operate('read', 'a', 'a1', 'n2');
    expect(amountsOf(run).at(-1)).toEqual(['stale_reads', 1, 2]);
    expect(amountsOf(new Replicas())).toEqual([]);
  });
});
