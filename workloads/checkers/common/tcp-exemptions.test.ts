/** A TCP fault from 1 to 4 s has affected the connection of n1 and n2. Its backoff may last until 8 s. */
import { expect, test } from 'vitest';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { FaultedConnection } from '../../../domain/model/recorded/connections.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { createAccuracyChecker } from '../membership/accuracy.ts';
import { activeWindows } from './active-windows.ts';
import { faultFreeSince } from './claims.ts';
import { connectivityOf } from './mild-faults.ts';

const FAULT: PlannedFault = { id: 'f', type: 'tcp-fault', mode: 'silence', links: 'all', atMs: 1000, untilMs: 4000 };
const SILENCED = { fault: 'f', from: 'n1', to: 'n2', port: 7000, isReset: false, droppedPackets: 3 };
const BRIEF = { since: 2e9, until: 3e9 };
const MESH = { isFullMesh: true };

/** Undefined if the history ends without a record of the connections. */
type Recorded = readonly Partial<FaultedConnection>[] | undefined;

function check(recorded: Recorded, atMs = 0, observer = 'n1', subject = 'n2') {
  const channels = [{ name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 1000 } }];
  const history = new TestHistory({ members: ['n1', 'n2', 'n3', 'n4'], channels, faults: [FAULT] });
  history.fault(1000, 'f', FAULT.type, 'start').fault(4000, 'f', FAULT.type, 'end');
  history.observe(atMs, observer, 'swim', { kind: 'status', subject, subjectLife: 0, status: 'dead', incarnation: 0 });
  history.phase(10_000, 'heal').phase(11_000, 'final');
  if (recorded)
    history.add({ type: 'hosts', time: 12e9, connections: recorded.map((one) => ({ ...SILENCED, ...one })) });
  let context!: CheckContext;
  const { verdict } = history.end(12_000).property((given) => {
    context = given;
    return createAccuracyChecker(given);
  }, 'accuracy');
  return { verdict, context };
}

test.each<[string, string, Recorded, number, string?, string?]>([
  ['before the first lost packet', 'invalid', [BRIEF], 1500],
  ['during the outage', 'valid', [BRIEF], 2500],
  ['soon after the redial', 'valid', [BRIEF], 3900],
  ['long after the redial', 'invalid', [BRIEF], 4100],
  ['while one of two connections backs off', 'valid', [BRIEF, {}], 8500],
  ['after the backoff', 'invalid', [{}], 9100],
  ['if the connection was idle', 'invalid', [{ droppedPackets: 0 }], 2500],
  ['if nothing was recorded', 'valid', undefined, 8500, 'n3', 'n4'],
  ['of one end, which gossip spreads', 'valid', [MESH], 2500, 'n3', 'n2'],
  ['by one end', 'valid', [MESH], 2500, 'n1', 'n4'],
  ['between other members of a full mesh', 'invalid', [MESH], 2500, 'n3', 'n4'],
  ['between members for which the ends may relay', 'valid', [{}], 2500, 'n3', 'n4'],
])('a declaration of death %s is %s', (_, verdict, ...rest) => {
  expect(check(...rest).verdict).toBe(verdict);
});

test.each<[Recorded, number, number, number]>([
  [[BRIEF], 2000, 3000, 3e9],
  [[{}], 1000, 8000, 8e9],
  [undefined, 1000, 8000, 8e9],
  [[], 1000, 1000, 0],
])('%j is outside the fault model from %i to %i ms', (recorded, from, until, boundsStart) => {
  const { context } = check(recorded);
  expect(activeWindows(context)).toMatchObject([{ from, until }]);
  expect(faultFreeSince(context)).toBe(boundsStart);
});

test('only the ends are disconnected in a full mesh, and also during the backoff', () => {
  const areConnected = (recorded: Recorded, peer: string) =>
    connectivityOf(check(recorded).context, 1000)('n1', peer, 5e9, 6e9);
  expect([areConnected([MESH], 'n2'), areConnected([{}], 'n3')]).toEqual([false, false]);
  expect([areConnected([MESH], 'n3'), areConnected([BRIEF], 'n2')]).toEqual([true, true]);
});
