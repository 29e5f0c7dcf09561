import { describe, expect, it } from 'vitest';
import type { TrafficLine } from '../model/history.ts';
import { channelOf, sum, Traffic } from './traffic.ts';

it('two traffic lines of a member in one bucket do not double its rate', () => {
  const traffic = new Traffic();
  const line = {
    type: 'traffic',
    member: 'n1',
    life: 1,
    received: {},
    dropped: {},
    wallAheadMs: 0,
    monotonicMs: 0,
  } as const;
  // 1,000 B/s for 0.9 s each, with midpoints at 1.05 s and 1.95 s.
  traffic.add({ ...line, since: 0.6e9, time: 1.5e9, sent: { 'swim.ping': [9, 900] } });
  traffic.add({ ...line, since: 1.5e9, time: 2.4e9, sent: { 'swim.ping': [9, 900] } });
  expect(traffic.members.get('n1')?.rateAt(1, 1)).toBeCloseTo(1000);
});

function lineOf(member: string, fromS: number, untilS: number, counts: Partial<TrafficLine> = {}): TrafficLine {
  const empty = { life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0 };
  return { type: 'traffic', member, since: fromS * 1e9, time: untilS * 1e9, ...empty, ...counts };
}

/** Three seconds of n1, and in the second of them also n2 and n3, which is not live. */
function threeSeconds(): Traffic {
  const traffic = new Traffic();
  traffic.add(lineOf('n1', 0, 1, { sent: { 'a.ping': [2, 20] }, dropped: { malformed: 2 } }));
  traffic.add(lineOf('n1', 1, 2, { sent: { 'a.ping': [3, 30], 'b.tcp': [4, 400] }, received: { 'a.ack': [2, 8] } }));
  traffic.add(lineOf('n2', 1, 2, { received: { 'a.ping': [2, 50] }, dropped: { malformed: 3, foreign: 4 } }));
  traffic.add(lineOf('n3', 1.25, 1.75, { sent: { 'a.ping': [5, 70] }, received: { 'b.tcp': [4, 400] } }), false);
  traffic.add(lineOf('n1', 2, 3, { sent: { 'a.ping': [7, 90] }, received: { 'a.ping': [6, 60] } }));
  return traffic;
}

describe('traffic', () => {
  it('is summed by kind, by member and by protocol', () => {
    const { kinds, members, receivedBy, receivedOn, dropped } = threeSeconds();
    expect(kinds.get('a.ping')).toMatchObject({
      messages: 17,
      bytes: 210,
      messagesAt: [2, 8, 7],
      bytesAt: [20, 100, 90],
    });
    expect(members.get('n1')).toMatchObject({ messages: 16, bytes: 540, bytesAt: [20, 430, 90], secondsAt: [1, 1, 1] });
    expect(Object.fromEntries(receivedBy)).toEqual({
      n1: { messages: 8, bytes: 68 },
      n2: { messages: 2, bytes: 50 },
      n3: { messages: 4, bytes: 400 },
    });
    expect(Object.fromEntries(receivedOn)).toEqual({ a: { messages: 10, bytes: 118 }, b: { messages: 4, bytes: 400 } });
    expect(Object.fromEntries(dropped)).toEqual({ malformed: 5, foreign: 4 });
  });

  it('among live members is the lesser of what they sent and received', () => {
    const traffic = threeSeconds();
    expect(traffic.amongLive('a.ping', [1, 2])).toEqual({ messages: 2, bytes: 30 });
    expect(traffic.amongLive('b.tcp', [0, 3])).toEqual({ messages: 0, bytes: 0 });
    expect([traffic.upSeconds([1, 3]), traffic.liveSeconds([1, 3])]).toEqual([3.5, 3]);
  });

  it('on the wire has 28 bytes of headers for each datagram, and 52 for each TCP segment', () => {
    expect(threeSeconds().wireRate([1, 2])).toBe((500 + 8 * 28 + 4 * 52) / 2.5);
    const traffic = new Traffic();
    traffic.add(
      lineOf('n1', 0, 1, { sent: { 'a.push': [5, 100] }, streamed: { sent: { 'a.push': [2, 4] }, received: {} } }),
    );
    expect(traffic.wireRate([0, 1])).toBe(100 + 3 * 28 + 4 * 52);
  });

  it('of a short line is spread over its whole bucket', () => {
    expect(threeSeconds().members.get('n3')?.rateAt(1, 2)).toBe(35);
  });
});

describe('time buckets', () => {
  it.each([
    [0.5, 2.5, [1, 2]],
    [1, 9, [1, 3]],
    [0.5, 1.5, [0, 3]],
    [1.2, 1.8, [0, 3]],
  ])('within %d to %d s are %j', (fromS, untilS, expected) => {
    expect(threeSeconds().bucketsWithin(fromS * 1e9, untilS * 1e9)).toEqual(expected);
  });

  it.each([
    [1023, 1e9],
    [1024, 2e9],
    [4096, 8e9],
  ])('of a run of %i s are %i ns wide', (untilS, bucketNs) => {
    const traffic = new Traffic();
    traffic.add(lineOf('n1', untilS - 1, untilS));
    expect(traffic.bucketNs).toBe(bucketNs);
  });

  it('are merged in pairs when their width doubles', () => {
    const traffic = threeSeconds();
    traffic.add(lineOf('n2', 1023, 1024));
    expect(traffic.kinds.get('a.ping')).toMatchObject({ messagesAt: [10, 7], bytesAt: [120, 90] });
    expect(traffic.members.get('n1')).toMatchObject({ bytesAt: [450, 90], secondsAt: [2, 1] });
    expect(traffic.amongLive('a.ping', [0, 1])).toEqual({ messages: 2, bytes: 50 });
    expect([traffic.upSeconds([0, 1]), traffic.liveSeconds([0, 1]), traffic.upSeconds([511, 512])]).toEqual([
      3.5, 3, 1,
    ]);
    expect(traffic.wireRate([1, 2])).toBe(90 + 7 * 28);
  });

  it('are summed from the first to before the end', () => {
    expect(sum([2, 3, 5, 7], 1, 3)).toBe(8);
  });
});

it('the protocol of a kind ends at the first dot', () => {
  expect(channelOf('swim.ping.req')).toBe('swim');
});
