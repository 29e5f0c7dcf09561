/** The options of `capacity`, for the command line, hearsay.yaml and the library. Invalid input throws a UserError. */

import { parseMessageSize } from '../../domain/model/plans/message-size.ts';
import { parsePreload } from '../../domain/model/plans/preload.ts';
import { UserError } from '../../util/errors.ts';
import { splitQuantity } from '../../util/quantities.ts';
import { parseFraction, parseInteger, parseRate } from '../../util/units.ts';
import { warnOnce } from '../../util/warn-once.ts';
import { choice, commaList, integer, parsed, text, toggle, under } from '../app/options/option-kinds.ts';
import { listOf, parseTimeLimit } from '../app/options/parse-options.ts';
import { reworded, shared } from '../app/options/run-options.ts';
import { roundTo, valuesOf } from './load.ts';
import { MAX_SIZE } from './request.ts';
import { parseUpperThreshold } from './settings-search.ts';

export const DEFAULTS = {
  members: [10, 30, 100],
  fit: [10, 20, 30, 50],
  runs: 5,
  systemMembers: [100],
  /** A system runs these only if it cannot climb: with --exact and no size. */
  systemFit: [6, 12, 18, 24, 48],
  /** For a system whose members take seconds of CPU to start. */
  heavyFit: [3, 4, 5, 6],
  systemRuns: 3,
} as const;

const MAX_RUNS = 100;

function parseSizes(text: string, flag: string): readonly number[] {
  const sizes = listOf(flag, (part) => {
    // A leading zero comes from a thousands separator, as in `10,000`.
    if (/^0\d/.test(part)) throw new UserError(`${flag} has a comma inside a number`, part, 'write 10000, not 10,000');
    return parseInteger(part, flag, 2, MAX_SIZE);
  })(text);
  if (new Set(sizes).size !== sizes.length)
    throw new UserError(`${flag} has the same size twice`, text, 'write it once');
  return sizes.toSorted((a, b) => a - b);
}

const MAX_VALUES = 8;
const RANGE_VALUES = 5;

/** Parses `10/s,50/s`, or a range such as `10..200/s`. A bare number has the last value's unit, unless it is a count. */
const axisOf =
  (parse: (text: string, flag: string) => number, isCount = false) =>
  (text: string, flag: string): readonly number[] => {
    const isRange = text.includes('..');
    const parts = listOf(flag, (part) => part)(text.replace('..', ','));
    if (parts.slice(1).some((part) => /^0\d/.test(part)))
      throw new UserError(`${flag} has a comma inside a number`, text, 'write 1000, not 1,000');
    if (parts.length > (isRange ? 2 : MAX_VALUES))
      throw new UserError(`${flag} has too many values`, text, `write one range, or up to ${MAX_VALUES} values`);
    // The `k` of `500,1k/s` belongs to its number.
    const unit = !isCount ? splitQuantity(parts.at(-1) ?? '')[1].replace(/^k\//i, '/') : '';
    const values = valuesOf(parts, (part) => parse(/^[\d.]+$/.test(part) ? part + unit : part, flag));
    const [low = 0, high = low] = values;
    const steps = Array.from({ length: isRange ? RANGE_VALUES - 2 : 0 }, (_, index) =>
      roundTo(2, low * (high / low) ** ((index + 1) / (RANGE_VALUES - 1))),
    );
    return valuesOf(
      [...values, ...steps.filter((step) => step > low && step < high && (!isCount || Number.isInteger(step)))],
      (value) => value,
    );
  };

/** Warns if a list has a second valid reading: `1,200/s` as one number, or `200,1kB` with 200 bytes. */
function withWarning(parse: (text: string, flag: string) => readonly number[], unit = '') {
  const readingOf = (text: string, flag: string): string | undefined => {
    try {
      return parse(text, flag)
        .map((value) => value + unit)
        .join(', ');
    } catch {
      return undefined;
    }
  };
  return (text: string, flag: string): readonly number[] => {
    const [values, reading] = [parse(text, flag), readingOf(text, flag)];
    const joined = text.replace(/(?<![\d.])(\d{1,3}),(\d{3})(?!\d)/g, '$1$2');
    const inBytes = unit === 'B' ? text.replace(/(?<=\d)(?=,|\.\.)/g, unit) : text;
    const other = [joined, inBytes].find((each) => (readingOf(each, flag) ?? reading) !== reading);
    if (other !== undefined) warnOnce(`${flag} ${text} is read as "${reading}"; if you mean ${other}, write that`);
    return values;
  };
}

function parseLoss(text: string): number {
  const loss = parseFraction(text, '--loss');
  if (loss === 1) throw new UserError('--loss drops every packet', text, 'write 1% for one packet in a hundred');
  return loss;
}

export const CAPACITY_OPTIONS = {
  ...under('What to estimate:', {
    ...reworded({
      protocol: 'built-in protocols, or a file with your own (default: suite)',
      system: 'measure a real system, or your adapter',
    }),
    ...shared('binary', 'image', 'config'),
    ...reworded({ cluster: 'with --system: netns (default), docker, kubernetes; sim for a Go service' }),
    ...shared('context', 'dockerHost'),
    ...reworded({ profile: 'shortened or real timeouts (default: production)' }),
    ...shared('set'),
    ...reworded({ slo: 'find the largest cluster that meets these SLOs' }),
    find: choice('<rate>', ['rate'], 'find the highest rate that meets the SLOs without a backlog'),
  }),
  ...under('Cluster and load:', {
    members: commaList(
      '<list>',
      withWarning(parseSizes),
      `cluster sizes (default: ${DEFAULTS.members.join(',')}; with --system, ${DEFAULTS.systemMembers})`,
    ),
    fit: commaList(
      '<list>',
      withWarning(parseSizes),
      `sizes to extrapolate from (default: ${DEFAULTS.fit.join(',')}; with --system, as large as this machine carries)`,
    ),
    rate: commaList(
      '<list>',
      withWarning(axisOf(parseRate), '/s'),
      'operations per workload, cluster-wide: 20/s,200/s or 10..200/s',
    ),
    messageSize: commaList(
      '<list>',
      withWarning(axisOf(parseMessageSize), 'B'),
      'sizes of broadcast and written values: 100B,1kB',
    ),
    preload: commaList(
      '<list>',
      withWarning(axisOf(parsePreload, true)),
      "sizes of a store's state: 2000,20000 (keys) or 20MB",
    ),
    loss: parsed('<p>', parseLoss, 'packet loss: 2% (default: none)'),
    ...reworded({
      time: 'duration of each run (default: 60s, or 30s with --profile quick; longer for many members), or of the steady state of a real system',
    }),
    ...shared('workload', 'groups', 'regions', 'rtt', 'uplink', 'congestionControl'),
  }),
  ...under('Runs and output:', {
    runs: integer(
      1,
      MAX_RUNS,
      `runs per point (default: ${DEFAULTS.runs}; with --system, ${DEFAULTS.systemRuns}, or 1 if many points run)`,
    ),
    timeLimit: parsed(
      '<time>',
      parseTimeLimit,
      'with --system: how long it may take (default: 15m, or none with --fit or --exact)',
    ),
    ...shared('parallel'),
    exact: toggle('run every size and load instead of extrapolating; slow'),
    ...shared('seed'),
    ...reworded({ out: 'output directory (default: runs/TIME-SEED)' }),
    ...shared('json', 'markdown'),
    ...reworded({ verbose: 'also print every size, the tests of the fits, and the method' }),
  }),
  ...under('Search for settings:', {
    maxDetection: parsed(
      '<duration>',
      (given, flag) => parseUpperThreshold(given, flag, 'ms'),
      'the slowest failure detector whose median detection time, by all members, stays below this: 10s',
      ['notInLibrary'],
    ),
    maxBandwidth: parsed(
      '<rate>',
      (given, flag) => parseUpperThreshold(given, flag, 'bytes/s'),
      'the fastest settings with which a member sends at most this, with headers: 1kB/s',
      ['notInLibrary'],
    ),
  }),
  ...under('Compare the model with a real system:', {
    validate: text('<system>', 'serf, consul (default sizes: 10,20,30), cassandra or pekko (5)', ['cliOnly']),
  }),
};
