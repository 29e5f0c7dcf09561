/** A member that was paused or starved of CPU must not suspect others for their silence during that time. */
import { beforeEach, describe, expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import { type Data, type Observation, settingsOf } from '../protocol.ts';
import type { SwimMessage } from './messages.ts';
import { swimSettings } from './settings.ts';
import type { SwimContext, SwimState, SwimTimer } from './state.ts';
import { swim } from './swim.ts';

const settings = settingsOf(swimSettings, 'quick');

let now = 0;
let timers: { at: number; timer: SwimTimer }[] = [];
let emitted: Observation[] = [];
let records: Data[] = [];
let context: SwimContext;

beforeEach(() => {
  now = 0;
  timers = [];
  emitted = [];
  records = [];
  const random = split('standstill');
  context = {
    self: 'n1',
    life: 1,
    roster: ['n1', 'n2', 'n3'],
    settings,
    random,
    peers: { count: 0, sample: () => [], has: () => false },
    now: () => now,
    monotonic: () => now,
    send: () => {},
    stream: () => {},
    setTimer: (delayMs, timer) => timers.push({ at: now + delayMs, timer: timer as SwimTimer }),
    persist: (record) => records.push(record),
    reply: () => {},
    emit: (observation) => emitted.push(observation),
    reach: () => undefined,
    announce: () => {},
  };
});

/** Starts a member and delivers an update that gives n2 the status alive (0) or suspect (1). */
function startWith(status: 0 | 1): SwimState {
  const state = swim.init(context);
  swim.handle(state, { type: 'start', restored: undefined, seeds: [] }, context);
  const message: SwimMessage = { k: 'news', i: 0, u: [['n2', 1, 0, status]] };
  swim.handle(state, { type: 'message', from: 'n3', fromLife: 1, message }, context);
  return state;
}

/** Fires the earliest timer of this kind, `lateMs` after it was due. */
function fire(state: SwimState, kind: SwimTimer['t'], lateMs: number): void {
  const next = timers.filter(({ timer }) => timer.t === kind).sort((a, b) => a.at - b.at)[0];
  if (next === undefined) throw new Error(`no timer ${kind}`);
  timers.splice(timers.indexOf(next), 1);
  now = next.at + lateMs;
  swim.handle(state, { type: 'timer', timer: next.timer }, context);
}

function statusesOf(subject: string): string[] {
  return emitted.flatMap((o) => (o.kind === 'status' && o.subject === subject ? [o.status] : []));
}

describe('a suspicion', () => {
  it('that expires on time marks the suspect dead', () => {
    const state = startWith(1);
    fire(state, 'suspicion', settings.probeIntervalMs / 2);
    expect(statusesOf('n2')).toEqual(['suspect', 'dead']);
  });

  it('that expires late because of a local pause gets a new timeout, and then marks the suspect dead', () => {
    const state = startWith(1);
    fire(state, 'suspicion', 5000);
    expect(statusesOf('n2')).toEqual(['suspect']);
    fire(state, 'suspicion', 0);
    expect(statusesOf('n2')).toEqual(['suspect', 'dead']);
  });
});

describe('an unacked probe', () => {
  it.each([
    ['in time', 0, 1],
    ['far too late, because the member was paused', 5000, 0],
  ])('evaluated %s', (_, lateMs, suspected) => {
    const state = startWith(0);
    // The first period probes n2 or n3, which never ack here. The second evaluates that probe.
    fire(state, 'probe', 0);
    fire(state, 'probe', lateMs);
    expect(emitted.filter((o) => o.kind === 'status' && o.status === 'suspect')).toHaveLength(suspected);
  });
});

describe('restored records', () => {
  it('restore the view and the local incarnation, and skip malformed entries', () => {
    const first = startWith(1);
    const deadUpdate: SwimMessage = { k: 'news', i: 0, u: [['n1', 1, 4, 2]] };
    swim.handle(first, { type: 'message', from: 'n3', fromLife: 1, message: deadUpdate }, context);
    const garbage: Data[] = [null, 7, 'x', [], { i: 'x', u: 3 }, { i: 1.5, u: [[1, 2, 3]] }];
    emitted = [];
    const second = swim.init(context);
    swim.handle(second, { type: 'start', restored: [...garbage, ...records], seeds: [] }, context);
    expect(second.incarnation).toBe(5);
    expect(swim.view(second)).toEqual(swim.view(first));
    expect(swim.view(second)).toEqual({ alive: ['n1/1', 'n3/1'], suspect: ['n2/1'] });
    // The view is unchanged, so the new boot reports its entries as `recall`, not as status changes.
    expect(emitted).toEqual([
      { kind: 'recall', subject: 'n3', subjectLife: 1, status: 'alive', incarnation: 0 },
      { kind: 'recall', subject: 'n2', subjectLife: 1, status: 'suspect', incarnation: 0 },
    ]);
    // The restored suspicion still times out.
    fire(second, 'suspicion', 0);
    expect(statusesOf('n2')).toEqual(['dead']);
  });
});
