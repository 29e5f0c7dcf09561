/** How to read the benchmark's values, for the page and for benchmark.md. */
import { MAX_CPU_WAIT, MAX_PROGRAM_CPU_WAIT } from '../../../domain/model/recorded/overload.ts';
import { DEFAULT_CHANGE } from '../../../domain/slo/compare.ts';
import { MIN_RUNS_FOR_INTERVAL } from './estimates.ts';

export const METHOD: readonly string[] = [
  `Times and bandwidth are medians, and counts are means. In parentheses is the 95% confidence interval, or the range if there are fewer than ${MIN_RUNS_FOR_INTERVAL} runs.`,
  '"> 50 s" and "never" mean that the event had not completed by the end of the observation.',
  `Two systems are ranked only if each has ${MIN_RUNS_FOR_INTERVAL} runs, they differ by over ${100 * DEFAULT_CHANGE}%, and a Mann-Whitney test with Holm's correction finds that at the 5% level. Otherwise they share ranks, or are joined by ~.`,
  "Each run has its own seed and fault times, which are spread over the system's longest timer. A run does not count if a fault had no effect.",
  `Nor does it if hearsay's driver waited for a CPU over ${100 * MAX_CPU_WAIT}% of the time, or the system's processes over ${100 * MAX_PROGRAM_CPU_WAIT}%, on average. Shorter waits can still shift a fault, and cause false positives at timeouts below a second.`,
  'Real systems run on one host, in network namespaces without added latency. Their views are polled every 100 ms, so times are up to that much too long, and shorter false positives may be missed.',
  'Systems mean different things by "dead", and act on it differently. A shorter detection time is a choice of settings, not a measure of quality.',
];
