/** The bandwidth table: what a member sent and received, in total, by protocol, by group and by phase. */

import { busiestKey, meanKey, peakKey } from '../../domain/facts/metrics/declarations/bandwidth.ts';
import { groupScope } from '../../domain/model/plans/groups.ts';
import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { BandwidthRow } from './model.ts';
import { groupsIn, readValue } from './values.ts';

const MEAN = meanKey('bytes');

export function bandwidthRows(measurements: Measurements, protocols: readonly string[]): BandwidthRow[] {
  const read = (name: string) => readValue(measurements, name);
  const row = (title: string, scope: string, isPrimary: boolean, bytes: 'bytes' | 'wire_bytes' = 'bytes') => ({
    title,
    sentMean: read(scope + meanKey(bytes)),
    sentPeak: read(scope + peakKey(bytes)),
    receivedMean: read(scope + meanKey(`received_${bytes}`)),
    receivedPeak: read(scope + peakKey(`received_${bytes}`)),
    messages: bytes === 'bytes' ? read(scope + meanKey('messages')) : undefined,
    isPrimary,
  });
  const total = row('total', '', true);
  // A program whose members never talk, or a backend that counts no bytes.
  if (!total.sentMean?.value && !total.sentPeak?.value) return [];
  const byProtocol = (protocols.length > 1 ? protocols : [])
    .map((protocol) => row(protocol, `${protocol}/`, true))
    .sort((a, b) => (b.sentMean?.value ?? 0) - (a.sentMean?.value ?? 0));
  const busiest: BandwidthRow = {
    title: 'busiest member',
    sentMean: read(busiestKey('bytes')),
    sentPeak: undefined,
    receivedMean: read(busiestKey('received_bytes')),
    receivedPeak: undefined,
    messages: undefined,
    isPrimary: true,
  };
  const crossRegion: BandwidthRow = {
    ...busiest,
    title: 'to other regions',
    sentMean: read(CROSS_REGION.bytes),
    receivedMean: undefined,
    crossRegionFraction: read(CROSS_REGION.fraction),
  };
  const faultScopes = Object.keys(measurements.metrics)
    .filter((key) => key.startsWith('during:') && key.slice(key.indexOf('/') + 1) === MEAN)
    .map((key) => key.slice(0, -MEAN.length - 1));
  const byPhase = ['idle', 'load', ...faultScopes].map((scope) => row(scope.replace(':', ' '), `${scope}/`, false));
  const byGroup = groupsIn(measurements).map((group) => row(`group ${group}`, `${groupScope(group)}/`, true));
  const rows = [
    total,
    ...byProtocol,
    ...byGroup,
    busiest,
    crossRegion,
    row('on the wire', '', true, 'wire_bytes'),
    ...byPhase,
  ];
  return rows.filter(({ sentMean }) => sentMean !== undefined);
}
