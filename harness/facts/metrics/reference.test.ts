/** Generates docs/reference/metrics.md from the declarations. After changing one, run `npm test -- reference -u`. */
import { expect, test } from 'vitest';
import { STATISTICS } from '../../model/results/measurements.ts';
import { METRICS } from './catalogue.ts';
import type { MetricSpec } from './declaration.ts';
import { AMOUNT_METRICS } from './declarations/amounts.ts';
import { MEMORY, MIN_GROWTH_SECONDS, MIN_SAMPLES } from './declarations/resources.ts';
import { SCOPE_FORMS } from './describe-metric.ts';

const code = (list: string): string => `\`${list.replaceAll(', ', '`, `')}\``;

const INTRODUCTION = `<!-- Generated from harness/facts/metrics/declarations/. Do not edit; run: npm test -- reference -u -->

# Metrics and SLOs

Tables, SLOs and comparisons all read one declaration of each metric. \`hearsay list detection_ms\` prints it in full: what one sample is, when its
clock starts and stops, what is left out, its resolution and its scopes. Each metric is calibrated against a reference protocol with a known flaw.

A metric is one number or a distribution. In an SLO file a distribution takes a statistic, as in \`detection_ms.p99\`:
${code(STATISTICS.join(', '))}. Percentiles are by nearest rank, except that the median of an even number of
samples is the mean of the middle two.

| shown as | meaning |
|---|---|
| \`n\`, \`never\` | all samples, and those among them that never completed. These are right-censored at the time for which they were watched, and rank last |
| \`> 12 s\` | the statistic reaches a sample that never completed, so only its lower bound is known |
| \`3.9-4.1 s\` | the value lies between these bounds |
| \`-\` | too few samples: p50 needs 2, p95 20, p99 100. An SLO on such a percentile is evaluated on the maximum, and marked \`*\` |
| \`p50 by run\` | several runs are pooled by merging their samples; this is the range of the runs' own medians |

A scope before the key selects a part of the samples, as in \`during:partition/delivery_ms.p95\`.

| scope | selects |
|---|---|
${Object.values(SCOPE_FORMS)
  .map(({ form, selects }) => `| ${code(form)} | ${selects} |`)
  .join('\n')}
`;

const SLOS = `## SLOs

An SLO file has one threshold per line; [slo.yaml](../../slo.yaml) is an example, and shows how to let an editor complete the keys. The operators are
\`<\`, \`<=\`, \`>\` and \`>=\`. A value is in the metric's unit, or names one: \`2s\`, \`5%\`, \`20 kB/s\`, \`200MB\`, \`0.5 cores\`.

| an SLO is | if | exit code |
|---|---|---|
| met | both bounds of the value meet the threshold | 0 |
| missed | both miss it | 3 |
| unknown | the threshold lies between them, or the event was due but not measured | 2, unless another is missed |
| not due | the run had no such fault, operation or event; the output gives the reason | 0, but 2 if none was due |

A miss is also unknown if stalls of the host can explain it, and its reason names the run's longest stall. \`withoutStalls\` in \`verdict.json\` has
what each value could have been. A stall is long from 500 ms on; its aftermath is as long again, and at least 1 s.

| value | without stalls |
|---|---|
| a time | its longest part without a long stall or its aftermath, less the time lost in short stalls. For a write or a broadcast: its first such part |
| failed operations, missed deliveries, false positives | those that no long stall or its aftermath overlaps. A short stall also explains a suspicion |
| what was unfinished at the end | 0, if stalls took the time that the run allowed for it |
| failed stops and leaves | 0, if a long stall overlaps a departure |
| a mean rate of traffic, stale reads | lower by the fraction of the run that stalls took |
| a peak rate | divided by 1 plus the longest stall in seconds |

While [a backlog grows](results.md#saturation), no SLO on the latency of operations, writes or broadcasts is met: it is unknown unless it is already missed.
If the limit is the host's or hearsay's, a missed SLO on operations or on convergence is unknown too.

A lost broadcast misses a threshold only if it was watched for that long, so an SLO of up to 2 minutes on \`delivery_ms\` or \`broadcast_all_ms\`
extends a run in which one is missing (\`closing.watchMs\` in the plan).

| with \`--runs\` | meaning |
|---|---|
| \`merge_ms.max: "< 10s"\` | every run must meet it |
| \`merge_ms.max: "< 10s in 9 of 10 runs"\` | 90% of the runs must; also written \`in 90% of runs\` |
| \`detection_ms.p99: "< 10s over all runs"\` | the samples of all runs are pooled |
| \`unknown_runs: "<= 1"\` | one run may be unknown or have an unknown SLO; by default none may |

Runs in which an SLO was not due are left out. An unknown run meets no SLO, but one that it missed stays missed. If all runs are unknown, they never pass.
`;

function row({ name, title, doc }: MetricSpec): string {
  return `| \`${name}\` | ${title} | ${doc} |`;
}

const AMOUNTS = `## Counts of failures

The first ${AMOUNT_METRICS.length} metrics below count failures, whatever the subject claims and whether or not a violation was excused. Each has a denominator, such as the
keys that could have been lost. \`amounts\` in \`verdict.json\` has both: \`"lost_keys": [19, 82]\`. With a denominator of 0 there is no value, and an SLO is not met.

A [comparison](../releases.md#read-the-comparison) fails if one of them rises. To allow no loss at all, write \`lost_keys: "<= 0"\`.
`;

const DOWNTIME = `## Members that were down

A member is down from a kill, crash or leave until its next process responds and, for broadcasts, is subscribed. A message is in flight for three times
the mean delivery time, and for at least 500 ms.

| a message to a member that restarts | counts in |
|---|---|
| sent while it was down, or in flight when it went down | \`convergence_ms\`; if it never arrives, in \`missed_while_down\` or, for a write, \`diverged_keys\` |
| sent earlier, or after it was back, even if its peers had not noticed yet | the times of propagation; if a broadcast never arrives, in \`missed_deliveries\` |

A crash of the origin excuses nothing, because it had accepted the message. A member that never comes back is excused from all that it lacks.
`;

const RESOURCES = `## Resources

On a real cluster, hearsay samples each member's CPU time, memory, open files and disk space about once a second. The summary has them in one line, and the report
charts those that changed. The simulator measures none. A resource that was not measured has no value, and an SLO on it is unknown.

\`\`\`yaml
load/cpu_cores: "< 0.25 cores"                 # also 250m or 25%
memory_bytes: "< 200MB"                        # also GB, MiB or GiB
memory_growth_bytes_per_second: "< 500 kB/s"   # also MB/min or MB/h
retained_open_files: "< 20"
\`\`\`

\`cpu_cores\` is the mean of the members, over the time in which they ran. All others are those of the worst member, since a leak may be in only one.

| kind | is | does not count |
|---|---|---|
| level | the highest sample of the load | the time after the heal |
| growth | how fast a process's floor rose in both the middle and the last third of its load. The floor is the lowest value from then on | a garbage collector's sawtooth, a single step, early warm-up, a restart |
| retained | the lowest sample after the last fault (for open files, of the last four), less the highest before the first | a sawtooth, and what the process's steady growth explains, such as stored data |

Growth needs a process that ran for ${MIN_GROWTH_SECONDS} s of the load. Retention needs one that ran through all faults, and for ${MIN_SAMPLES} s before and after them; for memory, ${MEMORY.retained?.samplesBefore} s before.
Otherwise they are not due, and the output says why.

Growth is not always a leak. It includes the data that the load stores, a sawtooth whose period is over a third of the run, and a warm-up that outlasts the run, as a JVM's can.
To find a leak, [compare two builds](comparisons.md#resources), which get the same load, or run longer with \`--workload membership\`, which stores nothing.
`;

test('docs/reference/metrics.md is current', async () => {
  const table = ['| key | name | definition |', '|---|---|---|', ...METRICS.map(row)].join('\n');
  await expect(
    [INTRODUCTION, SLOS, AMOUNTS, DOWNTIME, RESOURCES, `## All metrics\n\n${table}\n`].join('\n'),
  ).toMatchFileSnapshot('../../../docs/reference/metrics.md');
});
