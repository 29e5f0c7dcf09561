/** `capacity` on simulated protocols with a message size, a network or a state. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { estimatesOf, metricsOf, run, studyOf } from '../../capacity/capacity.testkit.ts';
import { requestOf } from '../../capacity/options.ts';
import { summarizeCapacity } from '../../capacity/summary.ts';
import { collectUplink } from '../../plan/uplinks.ts';
import { ask } from './ask.testkit.ts';

const quickly = (flags: string, ...more: string[]) => ask(`--profile quick --time 10s ${flags}`, ...more);

it.each(['suite', 'consul,rumor'])('gives a message size to those protocols of %s that have values', async (names) => {
  const { code, answer, stderr } = await quickly(`--protocol ${names} --members 5 --message-size 200B`);
  expect([code, answer('copies_per_message') > 4 / 5, answer('detection_ms.max') > 0], stderr).toEqual([0, true, true]);
});

it.each([
  ['--protocol rumor --message-size 128kB', '--message-size'],
  ['--protocol consul --loss 1', '1%'],
  ['--protocol swim --preload 100', '--preload'],
])('refuses %s', async (flags, named) => {
  expect(await quickly(flags)).toMatchObject({ code: 64, stderr: expect.stringContaining(named) });
});

it.each([
  [1, true],
  [40, false],
])('warns of a p99 from too few samples at %d/s: %s', async (rate, isWarned) => {
  const { json } = await quickly(`--protocol rumor --members 4 --rate ${rate}/s`);
  expect(json.warnings?.some((text) => text.includes('p99'))).toBe(isWarned);
});

it('counts the traffic between regions, and keeps its released name in the CSV file', async () => {
  const { answer, out } = await quickly('--protocol rumor --regions a:6,b:2 --rtt 200ms --rate 20/s');
  const crossing = answer('cross_region_wire_bytes_per_member_second');
  expect(crossing / answer('wire_bytes_per_member_second')).toBeCloseTo(24 / 56, 1);
  expect(answer('broadcast_all_ms.p50')).toBeGreaterThan(100);
  const total = /wire_bytes_per_second_between_regions,bytes.s,0,([\d.]+)/.exec(
    readFileSync(join(out, 'capacity.csv'), 'utf8'),
  );
  expect(Number(total?.[1])).toBeCloseTo(8 * crossing, 0);
});

it('takes states and uplinks from a file, and times a catch-up that the uplink bounds', async () => {
  enterProject({
    'hearsay.yaml':
      'protocol: anti-entropy\nscenarios: { steady: {} }\ncapacity: { members: 2, preload: [20, 400], uplink: [4mbit, 2mbit at n1] }',
  });
  const { json, stderr } = await quickly('--file hearsay.yaml');
  expect(
    json.catchUp?.map(({ preloadKeys, isComplete }) => [preloadKeys, isComplete]),
    stderr,
  ).toEqual([
    [20, true],
    [400, true],
  ]);
  for (const { preloadKeys, ms, wireBytes } of json.catchUp ?? []) {
    expect(wireBytes[1]).toBeGreaterThan(512 * preloadKeys);
    expect(ms[1]).toBeGreaterThan((512 * preloadKeys) / 250);
  }
});

it('does not pass a load that fills the uplink', async () => {
  const { code, stderr } = await quickly(
    '--protocol rumor --members 5 --rate 20/s --message-size 500B --uplink 64kbit',
  );
  expect([code, stderr]).toEqual([2, expect.stringMatching(/uplink of n\d \(/)]);
});

it('scales the targets of uplinks down to the sizes that it runs', async () => {
  const { code, stderr } = await quickly(
    '--protocol swim --members 120 --fit 4,6,8,10',
    '--uplink',
    '9mbit at 30',
    '--uplink',
    '8mbit at n7,n110',
  );
  expect(code, stderr).not.toBe(64);
});

it.each([
  ['8kbit', 2],
  ['1mbit', 0],
])('compares an estimate of 16 kbit/s with an uplink of %s', (uplink, exitCode) => {
  const request = requestOf({ members: [200], uplink: collectUplink(uplink) }, 's');
  const estimates = estimatesOf((members) => run(members, metricsOf(10 * members)));
  expect(summarizeCapacity(studyOf(request, estimates)).result.exitCode).toBe(exitCode);
});
