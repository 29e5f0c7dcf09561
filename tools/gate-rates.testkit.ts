/**
 * `npm run -s tool -- gate-rates` prints the gate's error rates for docs/evidence.md. It prints the rates so far after
 * every 10 comparisons. Further arguments select subjects by their membership protocol.
 */
import { parseArgs } from 'node:util';
import { formatMetric } from '../domain/facts/metrics/format-metric.ts';
import { GATE_SUBJECTS, type GateRate, gateRates, sizeOf } from '../extensions/search/test/gate-rates.testkit.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: 'published' },
    comparisons: { type: 'string', default: '100' },
  },
});
const comparisons = Number(values.comparisons);
const REPORT_EVERY = 10;

function linesOf(rate: GateRate): string[] {
  const { name, errors, unprolonged, medians } = rate;
  const sizes = Object.keys(medians).map(
    (metric) =>
      `; ${metric} ${sizeOf(rate, metric)
        .map((value) => formatMetric(metric, value))
        .join(' → ')}`,
  );
  return [
    `  ${name}: ${errors.paired.length} paired and ${errors.stored.length} stored wrong; ${unprolonged} ended with the planned runs${sizes.join('')}`,
    ...Object.entries(errors).flatMap(([design, lines]) => lines.map((line) => `    ${design}: ${line}`)),
  ];
}

const subjects = GATE_SUBJECTS.filter(
  ({ membership }) => positionals.length === 0 || positionals.includes(membership),
).map((subject) => ({ ...subject, compareOnce: gateRates(subject, values.seed) }));

for (let count = 1; count <= comparisons; count++) {
  for (const { membership, data, compareOnce } of subjects) {
    const rates = compareOnce();
    if (count % REPORT_EVERY !== 0 && count < comparisons) continue;
    process.stdout.write([`${membership}, ${data}: ${count} comparisons`, ...rates.flatMap(linesOf), ''].join('\n'));
  }
}
