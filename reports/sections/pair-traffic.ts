/** Who sent to whom during the load, by region and by member. */
import type { PairTraffic } from '../../domain/facts/pair-traffic.ts';
import { plural } from '../../util/format.ts';
import { html, type Markup } from '../html.ts';
import type { ReportModel } from '../report-model.ts';
import { heatMap, matrixTable, type TrafficMatrix } from '../traffic-matrix.ts';

const MAX_TABLE_MEMBERS = 12;
/** A cell of the heat map is then about one pixel. */
const MAX_MEMBERS = 400;

export function pairTrafficSection({ facts, plan }: Pick<ReportModel, 'facts' | 'plan'>): Markup | undefined {
  const pairs = facts.bandwidth?.pairs.get('');
  if (pairs === undefined || pairs.total.packets === 0) return undefined;
  // All rates are over the same time, so that the members' add up to the regions'.
  const seconds = [...pairs.secondsOf.values()].reduce((longest, own) => Math.max(longest, own));
  const matrixOf = (totals: PairTraffic['members'], hosts: TrafficMatrix['hosts']): TrafficMatrix => ({
    hosts,
    rates: hosts.map((from) =>
      hosts.map((to) => {
        const total = totals.get(from.name)?.get(to.name);
        return total && total.bytes / seconds;
      }),
    ),
  });
  const regions = [...new Set(pairs.regionOf.values())];
  const byRegion = matrixOf(
    pairs.regions,
    regions.map((name) => ({ name })),
  );
  const receivers = [...pairs.members.values()].flatMap((row) => [...row.keys()]);
  const hosts = [...new Set([...plan.members.map(({ name }) => name), ...receivers])]
    .map((name) => ({ name, region: pairs.regionOf.get(name) }))
    .sort((a, b) => regions.indexOf(a.region ?? '') - regions.indexOf(b.region ?? ''));
  const draw = hosts.length <= MAX_TABLE_MEMBERS ? matrixTable : heatMap;
  const hidden = hosts.length - MAX_MEMBERS;
  const byMember =
    pairs.members.size === 0
      ? html`<p>A simulated cluster of this size is counted only by region.</p>`
      : html`${draw(matrixOf(pairs.members, hosts.slice(0, MAX_MEMBERS)))}${hidden > 0 && html`<p class="note">${plural(hidden, 'more member')} not shown.</p>`}`;
  return html`<section id="pair-traffic"><h2>Who sends to whom</h2>
<p class="note">Mean payload during the load. Rows are senders and columns are receivers. A pair without colour had no packet.${hosts.length > plan.members.length && ' What twins, clones and foreign members sent is not recorded.'}</p>
${regions.length > 0 && html`<h3>By region</h3>${matrixTable(byRegion)}`}<h3>By member</h3>${byMember}</section>`;
}
