/** Recounts the traffic between regions. */
import { byFaultAndPhase } from './bandwidth.testkit.ts';
import { type Run, SECOND } from './run.testkit.ts';
import { sum, type Tally } from './tally.testkit.ts';

export function recountCrossRegion(run: Run, tally: Tally): void {
  const { regions } = run.plan.network;
  if (regions === undefined) return;
  const regionOf = (member: string) => regions.find(({ members }) => members.includes(member));
  const load = run
    .lines('traffic')
    .filter(({ since, time }) => (since + time) / 2 < run.loadEnd && time < run.loadEnd + SECOND / 2);
  for (const [prefix, lines] of byFaultAndPhase(run, load).set('', load)) {
    if (lines.length === 0) continue;
    const counts = lines.flatMap(({ member, sentTo }) =>
      Object.entries(sentTo?.members ?? {}).map(([to, [, bytes, wire]]) => ({
        bytes,
        wire,
        crosses: regionOf(to) !== regionOf(member),
      })),
    );
    const crossing = (field: 'bytes' | 'wire') => sum(counts.map((count) => (count.crosses ? count[field] : 0)));
    const seconds = sum(lines.map(({ since, time }) => time - since)) / SECOND;
    tally.set(`${prefix}cross_region_bytes_per_member_second`, crossing('bytes') / seconds);
    tally.set(`${prefix}cross_region_wire_bytes_per_member_second`, crossing('wire') / seconds);
    tally.set(`${prefix}cross_region_fraction`, crossing('bytes') / Math.max(1, sum(counts.map(({ bytes }) => bytes))));
  }
}
