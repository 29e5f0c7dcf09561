/** What a member costs: one line, and another for each group. */
import { meanKey } from '../../domain/facts/metrics/declarations/bandwidth.ts';
import { CPU, HELD_RESOURCES } from '../../domain/facts/metrics/declarations/resources.ts';
import { groupScope } from '../../domain/model/plans/groups.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import { groupsIn, readValue } from './values.ts';

/** Growth is shown from the size at which a comparison counts it. */
export function resourcesText(measurements: Measurements): string | undefined {
  const cpu = readValue(measurements, CPU.name);
  const held = HELD_RESOURCES.flatMap(({ level, growth }) => {
    const [most, rate] = [readValue(measurements, level.name), readValue(measurements, growth.name)];
    const isGrowing = rate !== undefined && rate.value >= (growth.compared?.[0]?.least ?? 0);
    return most ? { rate, text: `${level.title} ${most.text}${isGrowing ? ` (+${rate.text})` : ''}` } : [];
  });
  const parts = [...(cpu ? [`${CPU.title} ${cpu.text}`] : []), ...held.map(({ text }) => text)];
  const isTooShort = held.length > 0 && held.every(({ rate }) => rate === undefined);
  const all = parts.join(', ') + (isTooShort ? '; too short to measure growth' : '');
  return parts.length === 0
    ? undefined
    : [all, ...groupsIn(measurements).map((group) => groupText(measurements, group))].join('\n');
}

const OF_GROUPS = [
  { name: meanKey('bytes'), title: 'sent' },
  CPU,
  ...HELD_RESOURCES.slice(0, 1).map(({ level }) => level),
];

function groupText(measurements: Measurements, group: string): string {
  const parts = OF_GROUPS.flatMap(({ name, title }) => {
    const value = readValue(measurements, `${groupScope(group)}/${name}`);
    return value ? `${title} ${value.text}` : [];
  });
  return `${group}: ${parts.join(', ')}`;
}
