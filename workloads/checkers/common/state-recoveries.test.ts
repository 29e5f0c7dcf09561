/** A linearizable store with the default claims, in which n1 and then n2 restart without their state. */
import { expect, it } from 'vitest';
import { MEMBERS } from '../../../domain/facts/history.testkit.ts';
import { isMostlyExempt } from '../../../domain/model/results/verdict-display.ts';
import { completeAdapter } from '../../../harness/adapters/custom-adapter.ts';
import { createLinearizabilityChecker } from '../data/linearizability.ts';
import { createRegisterChecker } from '../data/register.ts';
import { kill, Scenario } from './scenario.testkit.ts';

const adapter = {
  name: 'db',
  program: 'db',
  command() {},
  connect() {},
  workloads: ['register'],
  isLinearizable: true,
};
const { claims } = completeAdapter(adapter, 'db.mjs');

interface Variation {
  /** When n2 is killed. n1 is down from 2 to 3 s. */
  readonly secondMs?: number;
  /** From then on, n2 finds no value of the key. */
  readonly splitMs?: number;
  readonly rejoins?: boolean;
  readonly writers?: readonly string[];
}

function resultsOf({ secondMs = 6000, splitMs = Infinity, rejoins = true, writers = MEMBERS }: Variation = {}) {
  const kills = Object.entries({ n1: 2000, n2: secondMs });
  const run = new Scenario(
    {
      channels: [{ name: 'db', role: 'membership', claims, bounds: { convergenceMs: 10_000 } }],
      conditions: { livesLost: ['n1', 'n2'] },
      faults: kills.map(([member, atMs]) => kill([member], atMs, atMs + 1000, 'without-state')),
    },
    { systemData: { isCompared: true } },
  ).meet();
  const request = (atMs: number, member: string, f: string, key: string, value: number | null) =>
    run.complete(atMs + 1, run.invoke(atMs, member, 'register', 'db', f, { key, value }), 'ok', { value });
  for (const [member, atMs] of kills) {
    run.member(member, atMs, 'crash').up(member, atMs + 1000, 2);
    const status = { type: 'observe', kind: 'status', channel: 'db', status: 'alive', incarnation: 0 } as const;
    if (rejoins) run.add({ ...status, time: (atMs + 1100) * 1e6, member, life: 2, subject: 'n3', subjectLife: 1 });
  }
  const old = secondMs < 3000 ? null : 1;
  request(500, 'n3', 'write', 'old', 1);
  request(600, 'n3', 'read', 'old', 1);
  request(25_000, 'n3', 'read', 'old', old);
  let last = 0;
  for (let atMs = 4000; atMs < 30_000; atMs += 4000) {
    for (const [index, member] of writers.entries()) request(atMs + 10 * index, member, 'write', 'k', ++last);
    request(atMs + 500, 'n2', 'read', 'k', atMs < splitMs ? last : null);
  }
  run.phase(30_000, 'heal').phase(31_000, 'final').end(32_000);
  for (const member of MEMBERS) {
    const values = { old, k: member === 'n2' && splitMs < Infinity ? null : last };
    run.view(31_000, member, 1, 'db', 'same', { alive: [...MEMBERS], suspect: [], values });
  }
  return [createLinearizabilityChecker, createRegisterChecker].flatMap((create) => run.check(create).slice(0, 1));
}

const both = <Result>(result: Result) => [result, result];

it('exempts nothing if each member recovered before the next lost its state', () => {
  expect(resultsOf().map(({ verdict, exemptions }) => [verdict, exemptions])).toEqual(both(['valid', undefined]));
  expect(resultsOf({ splitMs: 7000 })).toMatchObject(both({ verdict: 'invalid' }));
});

it('excuses the data that a majority lost, and checks again from the recovery on', () => {
  const exemptions = [{ cause: 'state-loss', untilMs: 4021 }];
  expect(resultsOf({ secondMs: 2500 })).toMatchObject(both({ verdict: 'valid', exemptions }));
  expect(resultsOf({ secondMs: 2500, splitMs: 7000 })).toMatchObject(both({ verdict: 'invalid', exemptions }));
});

it.each([[['n3']], [['n1', 'n2']]])('waits for the bound if only %j accept writes', (writers) => {
  expect(resultsOf({ writers })).toMatchObject(both({ exemptions: [{ cause: 'state-loss', untilMs: 20_001 }] }));
});

it('shows the properties as not checked if a member does not rejoin', () => {
  const results = resultsOf({ rejoins: false, splitMs: 7000 });
  expect(results.map((one) => one.verdict === 'not-applicable' || isMostlyExempt(one))).toEqual(both(true));
  expect(results.map(({ exemptions }) => exemptions?.map(({ untilMs }) => untilMs))).toEqual(both([undefined]));
});
