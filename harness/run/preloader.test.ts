import { expect, it } from 'vitest';
import type { Outcome } from '../../impl/protocol.ts';
import { PRELOAD_VALUE_BYTES } from '../../nemesis/contract/plan-limits.ts';
import { AdminOperations } from './admin-operations.ts';
import { declared, fakeClock, type PlanChanges, smallPlan } from './fakes.testkit.ts';
import { Preloader } from './preloader.ts';

function scenario(
  plan: PlanChanges,
  replies: Readonly<Record<string, Outcome>> = {},
  running = new Set(['n1', 'n2', 'n3']),
) {
  const clock = fakeClock();
  const [sent, recorded]: [unknown[][], unknown[][]] = [[], []];
  const operations: AdminOperations = new AdminOperations({
    ...clock,
    invoke(member, id, ...request) {
      sent.push([member, ...request]);
      operations.reply(id, replies[member] ?? { type: 'ok', value: 10 });
    },
  });
  const preloader = new Preloader({
    plan: smallPlan(plan),
    protocols: declared({}),
    operations,
    isRunning: (member) => running.has(member),
    record: (...args) => void recorded.push(args),
  });
  return { preloader, sent, recorded, settle: () => clock.runUntil(0) };
}

const preload = { keys: 10, channels: ['c'] };

it.each<[string, PlanChanges, object[]]>([
  ['halfway to the heal, without faults', { preload }, [{ channel: 'c', atMs: 500 }]],
  ['nothing without a preload', {}, []],
  ['no unknown protocol', { preload, channels: [{ name: 'c', protocol: 'unknown', settings: {} }] }, []],
])('fills %s', (_, plan, expected) => {
  expect(scenario(plan).preloader.schedule()).toEqual(expected);
});

const stores = (value: number): Outcome => ({ type: 'ok', value });

it.each<[Record<string, Outcome>, number, string | undefined]>([
  [{ n2: stores(12) }, 10, undefined],
  [{ n1: stores(8), n2: stores(6), n3: stores(7) }, 6, 'n2 reported too few'],
  [{ n1: stores(6), n2: stores(6) }, 6, 'n1 reported too few'],
  [{ n2: stores(9.5) }, 0, 'n2 reported too few'],
  [{ n1: stores(6), n2: { type: 'info', error: 'timeout' } }, 0, 'timeout'],
])('after the replies %j, records %i keys, once', (replies, stored, refused) => {
  const { preloader, recorded, settle } = scenario({ preload }, replies);
  preloader.fill('c', ['n1', 'n2', 'n3']);
  settle();
  expect(recorded).toEqual([['n3', 'c', { kind: 'preload', stored, refused }]]);
});

it('sends a starting member the request of each protocol once it runs', () => {
  const running = new Set<string>();
  const { preloader, sent } = scenario({ preload }, {}, running);
  for (const channel of ['c', 'd']) preloader.fill(channel, ['n1']);
  expect([sent, preloader.isWaitingFor('n1'), preloader.isWaitingFor('n2')]).toEqual([[], true, false]);
  running.add('n1');
  preloader.up('n1');
  preloader.up('n1');
  expect(sent).toEqual(
    ['c', 'd'].map((channel) => ['n1', channel, 'preload', { keys: 10, valueBytes: PRELOAD_VALUE_BYTES }]),
  );
});
