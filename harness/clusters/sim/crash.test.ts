/**
 * A protocol that throws crashes only its member, and messages to itself or to unknown members are counted as dropped.
 * An error in the harness aborts the run.
 */
import { describe, expect, it } from 'vitest';
import type { ClusterEvents } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { settingsOf } from '../../../impl/protocol.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { InvariantError } from '../../../util/errors.ts';
import { createOpenSim } from './sim.ts';

const MS = 1e6;
const PLAN: Plan = {
  format: 'hearsay-plan',
  version: 1,
  seed: 'crash',
  members: ['n1', 'n2', 'n3'].map((name) => ({ name, startAtMs: 0 })),
  channels: [{ name: 'rumor', protocol: 'rumor', settings: settingsOf(rumor.settings, 'quick') as never }],
  workloads: [],
  operations: [],
  faults: [],
  operationTimeoutMs: 1000,
  closing: { healAtMs: 1000, pollEveryMs: 100, deadlineMs: 1000 },
  network: { latencyMs: 1, jitterMs: 0 },
};

interface CrashTestResult {
  /** `member: reason`, prefixed with `!` if the exit was expected. */
  readonly downs: readonly string[];
  readonly ups: readonly string[];
  readonly views: number;
}

function simulate(protocol: AnyProtocol, overrides: Partial<ClusterEvents> = {}, codec = false): CrashTestResult {
  const downs: string[] = [];
  const ups: string[] = [];
  let views = 0;
  const noop = () => {};
  const events: ClusterEvents = {
    up: (member) => ups.push(member),
    down: (member, _life, _time, expected, reason) => downs.push(`${expected ? '!' : ''}${member}: ${reason}`),
    reply: noop,
    observe: noop,
    view: () => {
      views++;
    },
    traffic: noop,
    paused: noop,
    failed: noop,
    ...overrides,
  };
  const options = { plan: PLAN, events, directory: undefined };
  const cluster = createOpenSim(new Map([['rumor', protocol]]), { codec })(options);
  for (const { name } of PLAN.members) cluster.at(0, () => cluster.start(name, 1, 1, false));
  cluster.at(100 * MS, () => cluster.invoke('n1', 0, 'rumor', 'broadcast', 'hello'));
  for (const { name } of PLAN.members) cluster.at(3000 * MS, () => cluster.poll(name, 1, true));
  cluster.at(3100 * MS, () => cluster.finish());
  cluster.run();
  return { downs, ups, views };
}

/**
 * Returns a protocol that throws in the given method: only at `n2` for `init` and `handle`, otherwise at every member.
 */
function throwing(where: 'init' | 'handle' | 'view' | 'decode' | 'kindOf', error: unknown): AnyProtocol {
  const fail = (): never => {
    throw error;
  };
  switch (where) {
    case 'init':
      return { ...rumor, init: (ctx) => (ctx.self === 'n2' ? fail() : rumor.init(ctx)) };
    case 'handle':
      return {
        ...rumor,
        handle: (state, event, ctx) =>
          event.type === 'message' && ctx.self === 'n2' ? fail() : rumor.handle(state, event, ctx),
      };
    case 'view':
      return { ...rumor, view: fail };
    case 'decode':
      return { ...rumor, decode: fail };
    case 'kindOf':
      return { ...rumor, kindOf: fail };
  }
}

describe('a protocol that throws', () => {
  it('crashes only that member, with the error as the reason', () => {
    const { downs, ups, views } = simulate(throwing('handle', new RangeError('planted\nover lines')));
    expect(downs).toEqual(['n2: RangeError: planted over lines']);
    expect(ups).toEqual(['n1', 'n2', 'n3']);
    expect(views).toBe(2);
  });

  it('may throw any value, including undefined', () => {
    expect(simulate(throwing('handle', undefined)).downs).toEqual(['n2: undefined']);
  });

  it('crashes the member before it is up if init throws', () => {
    const { downs, ups } = simulate(throwing('init', new TypeError('planted')));
    expect(downs).toEqual(['n2: TypeError: planted']);
    expect(ups).toEqual(['n1', 'n3']);
  });

  it('crashes the member whichever protocol method throws', () => {
    const error = new TypeError('planted');
    expect(simulate(throwing('view', error)).downs).toHaveLength(3);
    expect(simulate(throwing('decode', error), {}, true).downs.length).toBeGreaterThan(0);
    expect(simulate(throwing('kindOf', error)).downs.length).toBeGreaterThan(0);
  });

  it('is the only cause: a correct protocol does not crash', () => {
    expect(simulate(rumor)).toEqual({ downs: [], ups: ['n1', 'n2', 'n3'], views: 3 });
  });
});

describe('an error in the harness aborts the run', () => {
  it('such as a violated invariant', () => {
    const error = new InvariantError('planted');
    expect(() => simulate(throwing('handle', error))).toThrow(error);
  });

  it('such as a listener that throws', () => {
    const error = new Error('disk full');
    const observe = () => {
      throw error;
    };
    expect(() => simulate(rumor, { observe })).toThrow(error);
    expect(() => simulate(rumor, { reply: observe })).toThrow(error);
  });
});

it("a life that is killed before it is up restarts without the previous life's records", () => {
  const views: unknown[] = [];
  const noop = () => {};
  const events: ClusterEvents = {
    up: noop,
    down: noop,
    reply: noop,
    observe: noop,
    view: (_member, life, _round, _channel, _digest, view) => views.push([life, view]),
    traffic: noop,
    paused: noop,
    failed: noop,
  };
  const cluster = createOpenSim(new Map([['rumor', rumor]]))({ plan: PLAN, events, directory: undefined });
  cluster.at(0, () => cluster.start('n1', 1, 1, false));
  cluster.at(100 * MS, () => cluster.invoke('n1', 0, 'rumor', 'broadcast', 'hello'));
  cluster.at(200 * MS, () => cluster.poll('n1', 1, true));
  cluster.at(300 * MS, () => {
    cluster.kill('n1');
    cluster.start('n1', 2, 1, false);
    cluster.kill('n1');
    cluster.start('n1', 2, 2, true);
  });
  cluster.at(400 * MS, () => cluster.poll('n1', 2, true));
  cluster.at(500 * MS, () => cluster.finish());
  cluster.run();
  expect(views).toEqual([
    [1, { 'n1/1': expect.anything() }],
    [2, {}],
  ]);
});

it('counts messages to unknown members and to their own sender as dropped', () => {
  const misaddressing: AnyProtocol = {
    ...rumor,
    handle(_state, event, ctx) {
      if (event.type === 'start') {
        for (const to of [ctx.self, ctx.self, 'nobody']) ctx.send(to, ['rumor'] as never);
        ctx.stream(ctx.self, ['rumor'] as never);
      }
    },
  } as AnyProtocol;
  const dropped = new Map<string, number>();
  simulate(misaddressing, {
    traffic: (line) => {
      for (const [reason, count] of Object.entries(line.dropped))
        dropped.set(reason, (dropped.get(reason) ?? 0) + count);
    },
  });
  expect(Object.fromEntries(dropped)).toEqual({ 'to-itself': 9, 'no-address': 3 });
});
