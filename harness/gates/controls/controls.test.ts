import { expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type Control, delayControl, isolationControl, viewControl } from './controls.ts';
import { ControlEvidence } from './evidence.ts';

const MEMBERS = ['n1', 'n2', 'n3', 'n4'];
const FAULT_MS = 4000;

type Event = readonly [ms: number, fields: object];
/** When a read at `to` finds a write: Infinity if it never does, and undefined if the read fails. */
type Latency = (from: string, to: string, isFaulty: boolean) => number | undefined;

function writes(latencyOf: Latency): Event[] {
  return Array.from({ length: 50 }, (_, op): Event[] => {
    const [ms, from = ''] = [op * 300, MEMBERS[op % 4]];
    const reads = MEMBERS.flatMap((member): Event[] => {
      const latency = latencyOf(from, member, ms >= FAULT_MS);
      if (latency === undefined) return [];
      const found = Number.isFinite(latency);
      return [[ms + (found ? latency : 1), { type: 'observe', kind: 'read-back', member, operation: op, found }]];
    });
    const invoke = { type: 'invoke', op, f: 'write', workload: 'register', value: { key: `k${op}` } };
    return [[ms, invoke], [ms, { type: 'ok', op }], ...reads];
  }).flat();
}

function decide(control: Control, events: readonly Event[]): string {
  const evidence = new ControlEvidence();
  const all: Event[] = [[FAULT_MS, { type: 'fault', event: 'start' }], ...events];
  for (const [ms, fields] of all.sort(([a], [b]) => a - b)) {
    evidence.add({ ...fields, time: ms * 1e6 } as HistoryLine);
    const decision = control(evidence, false);
    if (decision !== undefined) return decision.verdict;
  }
  return `${control(evidence, true)?.verdict} at the bound`;
}

const cutOff: Latency = (from, to) => ((from === 'n4') === (to === 'n4') ? 50 : Infinity);
const delayed: Latency = (from, to, isFaulty) => (from === to ? 1 : isFaulty ? 350 : 50);
const ownerOnly: Latency = (from, to) => (from === to ? 1 : undefined);

it.each<[string, Latency, boolean, string]>([
  ['local reads', cutOff, true, 'valid'],
  ['writes that go to a primary', (_, to) => cutOff('n1', to, true), true, 'valid'],
  ['quorum reads', (from, to) => ([from, to].includes('n4') ? undefined : 5), false, 'valid'],
  ['shards without replicas', ownerOnly, true, 'valid at the bound'],
  ['a client that follows redirects', () => 1, false, 'not-applicable'],
  ['reads that go to the isolated member', (from) => cutOff(from, 'n4', true), true, 'invalid'],
])('isolation with %s', (_, latency, isLocal, expected) => {
  expect(decide(isolationControl({ name: 'register', isLocal }), writes(latency))).toBe(expected);
});

it.each<[string, Latency, string]>([
  ['local reads', delayed, 'valid'],
  ['reads at the writer', () => 1, 'invalid'],
  ['a constant latency', () => 500, 'invalid'],
  ['values that only the sender reports', (from, to) => (from === to ? 1 : Infinity), 'invalid at the bound'],
  ['shards without replicas', ownerOnly, 'not-applicable at the bound'],
])('delay with %s', (_, latency, expected) => {
  expect(decide(delayControl({ name: 'register', isLocal: true }), writes(latency))).toBe(expected);
});

it('views must differ, which they do not if one member answers for all', () => {
  const views = (digestOf: (member: string) => string): Event[] => [
    [5000, { type: 'observe', kind: 'status', status: 'dead' }],
    ...[5000, 8000].flatMap((ms) =>
      MEMBERS.map((member): Event => [ms, { type: 'view', member, digest: digestOf(member) }]),
    ),
  ];
  expect(
    decide(
      viewControl,
      views((member) => String(member === 'n4')),
    ),
  ).toBe('valid');
  expect(
    decide(
      viewControl,
      views(() => 'same'),
    ),
  ).toBe('invalid at the bound');
});

it.each([
  ['may be to blame if no member suspected another', false, true],
  ['is not to blame if the views agreed on a suspicion', true, undefined],
])('the service %s', (_, hasSuspicion, mayBeService) => {
  const evidence = new ControlEvidence();
  if (hasSuspicion) {
    evidence.add({ type: 'fault', event: 'start', time: 0 } as HistoryLine);
    evidence.add({ type: 'observe', kind: 'status', status: 'dead', time: 1 } as HistoryLine);
  }
  const decision = viewControl(evidence, true);
  expect([decision?.verdict, decision?.mayBeService]).toEqual(['invalid', mayBeService]);
});
