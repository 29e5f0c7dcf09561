/** What a member costs, in one line. */
import { CPU, HELD_RESOURCES } from '../../harness/facts/metrics/declarations/resources.ts';
import type { Measurements } from '../../harness/model/results/measurements.ts';
import { readValue } from './values.ts';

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
  return parts.length === 0 ? undefined : parts.join(', ') + (isTooShort ? '; too short to measure growth' : '');
}
