import { expect, it } from 'vitest';
import { Traffic } from '../../domain/facts/traffic.ts';
import type { TrafficLine } from '../../domain/model/history.ts';
import { bandwidthChart } from './bandwidth-chart.ts';
import type { RunFrame } from './frame.ts';

it('does not draw the mean above the busiest member if lines cover part of a second', () => {
  const traffic = new Traffic();
  for (const [member, bytes] of Object.entries({ n1: 600, n2: 800, n3: 1000 })) {
    const sent = { 'p.udp': [1, bytes] };
    traffic.add({ member, since: 0, time: 5e8, sent, received: {}, dropped: {} } as unknown as TrafficLine);
  }
  const frame: RunFrame = { endS: 1, healS: undefined, faults: [], byzantine: new Set() };
  const layers = bandwidthChart(frame, traffic, [{ name: 'p', colour: 'blue' }])?.layers.slice(-2);
  expect(layers).toMatchObject([800, 1000].map((y) => ({ data: { values: [{ y }, { y }] } })));
});
