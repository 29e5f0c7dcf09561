/** `--binary` and `--baseline-binary`: compares two builds or versions of one system. */
import { basename } from 'node:path';
import { DEFAULT_CHANGE, minRuns } from '../../../domain/slo/compare.ts';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { wrapped } from '../../../harness/app/text/terminal-text.ts';
import { compareRuns } from '../../../harness/gates/multi-run/comparison.ts';
import { conclusion } from '../../../harness/gates/multi-run/comparison-text.ts';
import { UserError } from '../../../util/errors.ts';
import { columnsOf } from './cells.ts';
import type { Contender } from './definitions.ts';
import type { BenchmarkRow, ScenarioResult } from './results.ts';
import { escapeMarkdown } from './tables.ts';

export type BuildPair = readonly [before: Contender, after: Contender];

/**
 * Returns the old and new build as two systems to benchmark. `against` is the old binary; `binary` defaults to the
 * system's standard one.
 */
export function buildsToCompare(
  contenders: readonly Contender[] | undefined,
  against: string,
  binary: string | undefined,
): BuildPair {
  const [contender, ...others] = contenders ?? [];
  if (contender?.system === undefined || others.length > 0) {
    throw new UserError('--baseline-binary needs exactly one system', against, 'add one, such as --system redis');
  }
  const named = (program: string, suffix: string): Contender => {
    const name = `${basename(program)}${suffix}`;
    return { ...contender, name, title: name, file: `${name}.json`, program };
  };
  const newer = binary === undefined ? contender : named(binary, '');
  return [named(against, basename(against) === newer.name ? '-before' : ''), newer];
}

const LEGEND = '~ means no significant difference.';

export function differencesMarkdown(results: readonly ScenarioResult[], pair: BuildPair): string {
  const [before, after] = pair;
  const lines = differencesOf(results, pair).map(({ name, text }) => `- ${escapeMarkdown(name)}: ${text}`);
  return `### ${escapeMarkdown(after.title)} vs. ${escapeMarkdown(before.title)}\n\n${LEGEND}\n\n${lines.join('\n')}\n`;
}

export function differenceLines(results: readonly ScenarioResult[], pair: BuildPair): string[] {
  const [before, after] = pair;
  const lines = differencesOf(results, pair).flatMap(({ name, text }) => wrapped('  ', `${name}: ${text}`, 4));
  return [...wrapped('', `${after.title} vs. ${before.title}`), ...lines, `  ${LEGEND}`];
}

/** Describes the difference in each scenario. For identical builds, the family-wise false positive rate is 5%. */
function differencesOf(results: readonly ScenarioResult[], [before, after]: BuildPair) {
  const pairs = results.flatMap(({ scenario, rows }) => {
    const find = (contender: Contender, column: string): BenchmarkRow | undefined =>
      rows.find(({ cell }) => cell.contender.name === contender.name && cell.column === column);
    return columnsOf(after, scenario).flatMap((column) => {
      const [a, b] = [find(before, column), find(after, column)];
      return a === undefined || b === undefined ? [] : [{ name: `${scenario.name}, ${column}`, a, b }];
    });
  });
  return pairs.map(({ name, a, b }) => {
    const comparison = compareRuns(summaryOf(a), summaryOf(b), DEFAULT_CHANGE, pairs.length);
    const isNotable =
      comparison.rows.some(({ change, isFarWorse }) => change === 'worse' || change === 'better' || isFarWorse) ||
      comparison.skipped.some(({ isDue }) => isDue);
    if (isNotable) return { name, text: conclusion(comparison).replaceAll('\n', '; ') };
    const needed = minRuns(pairs.length * comparison.rows.length);
    return { name, text: comparison.isConclusive ? '~' : `~ (undecided; needs ${needed} runs of each)` };
  });
}

function summaryOf({ runs }: BenchmarkRow) {
  const outdated = runs.find(({ definitions }) => definitions !== DEFINITIONS);
  return { runs, definitions: outdated?.definitions ?? DEFINITIONS };
}
