/** Generates the manual's list of metrics. After changing a declaration, run `npm test -- reference -u`. */
import { test } from 'vitest';
import { code, expectGenerated, table, wrapped } from '../../../harness/test/manual/generated.testkit.ts';
import { STATISTICS } from '../../model/results/measurements.ts';
import { METRICS } from './catalogue.ts';
import type { MetricSpec } from './declaration.ts';
import { ADAPTATION_METRICS } from './declarations/adaptation.ts';
import { AMOUNT_METRICS } from './declarations/amounts.ts';
import { MEMORY, MIN_GROWTH_SECONDS, MIN_SAMPLES } from './declarations/resources.ts';
import { SCOPE_FORMS } from './describe-metric.ts';

const tableOf = (metrics: readonly MetricSpec[]): string =>
  table(
    ['key', 'name', 'definition'],
    metrics.map(({ name, title, doc }) => [code(name), title, doc]),
  );

/** These vary another metric, or concern only adaptive protocols, so the manual only names them. */
const isMinor = (metric: MetricSpec): boolean =>
  /^(busiest|peak|received|operations|write_p\d+)_/.test(metric.name) || ADAPTATION_METRICS.includes(metric);

test('the manual lists every metric and scope', async () => {
  const keys = wrapped(`The key of a distribution ends with one of the statistics ${STATISTICS.map(code).join(', ')}.
    A scope before the key selects a part of the samples:`);
  const scopes = Object.values(SCOPE_FORMS).map(({ form, selects }) => [
    form.split(', ').map(code).join(', '),
    selects,
  ]);
  const others = METRICS.filter(({ name }) => !AMOUNT_METRICS.some((amount) => amount.name === name));
  const minor = others.filter(isMinor).map(({ name, title }) => [code(name), title]);
  await expectGenerated('docs/reference/metrics.md', {
    scopes: `${keys}\n\n${table(['scope', 'selects'], scopes)}`,
    resources: wrapped(`Growth needs a process that ran for ${MIN_GROWTH_SECONDS} s of the load. Retention needs one
      that ran through all faults, and for ${MIN_SAMPLES} s before and after them. For memory, it must have run for
      ${MEMORY.retained?.samplesBefore} s before them.`),
    counts: tableOf(AMOUNT_METRICS),
    metrics: [
      tableOf(others.filter((metric) => !isMinor(metric))),
      'The remaining metrics are variations of those above, or describe adaptive protocols.',
      table(['key', 'name'], minor),
    ].join('\n\n'),
  });
});
