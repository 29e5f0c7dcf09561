/**
 * The summary of runs. Its values stay as they are, with the revision of their definitions. What an old file did not
 * count is empty, which is safe because only the values of the current revision are compared.
 */

import { type Fields, isFields } from './fields.ts';
import { migrateSloResult } from './slo-result.ts';

/** The first revision whose files have all of today's fields. */
const COMPLETE_REVISION = 5;
/** The runs per side that a pass needed before gates stored that number. */
const MIN_RUNS = 4;

/** The earlier wording of the faults' strengths, with today's. */
const STRENGTHS = [
  ['for good', 'permanently'],
  ['kill disk ', 'kill, disk '],
  ['disk kept', 'restart with state'],
  ['disk lost', 'restart without state'],
  ['the process runs on', 'the process keeps running'],
  ['of a processor', 'of one CPU'],
  ['% held ', '% delayed by '],
] as const;

const reword = (text: unknown): unknown =>
  typeof text === 'string' ? STRENGTHS.reduce((result, [then, now]) => result.replaceAll(then, now), text) : text;

/** Leaves what is damaged to the validation. */
export function migrateSummary(file: Fields): Fields {
  const stored: Fields = Array.isArray(file.slos) ? { ...file, slos: file.slos.map(migrateSloResult) } : file;
  const { pairing } = stored;
  return {
    ...(isEarlierRevision(stored) ? withTodaysFields(stored) : stored),
    // Measuring the runs again gave a summary today's revision, and left its pairing as it was.
    ...(isFields(pairing) && { pairing: { minRuns: MIN_RUNS, primary: [], about: [], ...pairing } }),
  };
}

const isEarlierRevision = ({ definitions = 1 }: Fields): boolean => Number(definitions) < COMPLETE_REVISION;

function withTodaysFields(stored: Fields): Fields {
  const { definitions = 1, conditions = {}, runs } = stored;
  // Steps were always worded as today, and may quote the user.
  const reworded = isFields(conditions) &&
    conditions.steps === undefined && {
      ran: reword(stored.ran),
      conditions: Object.fromEntries(Object.entries(conditions).map(([name, text]) => [name, reword(text)])),
    };
  const withChecked = (run: unknown): unknown => (isFields(run) ? { ...run, checked: run.checked ?? [] } : run);
  return { ...stored, ...reworded, definitions, runs: Array.isArray(runs) ? runs.map(withChecked) : runs };
}
