import { expect, it } from 'vitest';
import { MemberClock } from '../../shaping/clock.ts';
import { HostCounts } from './host-counts.ts';
import { MessageKinds } from './message-kinds.ts';

function sentToAll(members: number) {
  const regionOf = new Map(Array.from({ length: members }, (_, at) => [`n${at}`, at % 2 === 0 ? 'us' : 'eu']));
  const counts = new HostCounts(new MessageKinds([]), regionOf);
  for (const to of regionOf.keys()) counts.receivers?.addMessage(to, 100, false);
  return counts.line(1e9, 'sender', 1, new MemberClock('sender')).sentTo;
}

it('counts a small cluster by member, a large one by region, and one without regions not at all', () => {
  expect(sentToAll(2)).toEqual({ members: { n0: [1, 100, 128], n1: [1, 100, 128] } });
  expect(sentToAll(10_000)).toEqual({ regions: { us: [5000, 500_000, 640_000], eu: [5000, 500_000, 640_000] } });
  expect(sentToAll(0)).toBeUndefined();
});
