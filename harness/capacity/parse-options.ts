/** Parsers for the options that `capacity` does not share with a run. Invalid input throws a UserError. */

import { parseCluster } from '../app/cluster-registry.ts';
import { listOf, oneOf, parseLoadRate, parseTimeLimit } from '../app/options/parse-options.ts';
import { UserError } from '../model/errors.ts';
import { parseMessageSize } from '../model/plans/message-size.ts';
import { parsePreload } from '../model/plans/preload.ts';
import { splitQuantity } from '../model/quantities.ts';
import { parseFraction, parseInteger } from '../model/units.ts';
import { warnOnce } from '../util/warn-once.ts';
import { roundTo, valuesOf } from './load.ts';
import { MAX_SIZE } from './request.ts';
import { parseUpperThreshold } from './settings-search.ts';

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
  (parse: (text: string) => number, isCount = false) =>
  (text: string, flag: string): readonly number[] => {
    const isRange = text.includes('..');
    const parts = listOf(flag, (part) => part)(text.replace('..', ','));
    if (parts.slice(1).some((part) => /^0\d/.test(part)))
      throw new UserError(`${flag} has a comma inside a number`, text, 'write 1000, not 1,000');
    if (parts.length > (isRange ? 2 : MAX_VALUES))
      throw new UserError(`${flag} has too many values`, text, `write one range, or up to ${MAX_VALUES} values`);
    // The `k` of `500,1k/s` belongs to its number.
    const unit = !isCount ? splitQuantity(parts.at(-1) ?? '')[1].replace(/^k\//i, '/') : '';
    const values = valuesOf(parts, (part) => parse(/^[\d.]+$/.test(part) ? part + unit : part));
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
function withWarning(flag: string, parse: (text: string, flag: string) => readonly number[], unit = '') {
  const readingOf = (text: string): string | undefined => {
    try {
      return parse(text, flag)
        .map((value) => value + unit)
        .join(', ');
    } catch {
      return undefined;
    }
  };
  return (text: string): readonly number[] => {
    const [values, reading] = [parse(text, flag), readingOf(text)];
    const joined = text.replace(/(?<![\d.])(\d{1,3}),(\d{3})(?!\d)/g, '$1$2');
    const inBytes = unit === 'B' ? text.replace(/(?<=\d)(?=,|\.\.)/g, unit) : text;
    const other = [joined, inBytes].find((each) => (readingOf(each) ?? reading) !== reading);
    if (other !== undefined) warnOnce(`${flag} ${text} is read as "${reading}"; if you mean ${other}, write that`);
    return values;
  };
}

function parseLoss(text: string): number {
  const loss = parseFraction(text, '--loss');
  if (loss === 1) throw new UserError('--loss drops every packet', text, 'write 1% for one packet in a hundred');
  return loss;
}

export const CAPACITY_PARSERS = {
  members: withWarning('--members', parseSizes),
  fit: withWarning('--fit', parseSizes),
  rate: withWarning('--rate', axisOf(parseLoadRate), '/s'),
  messageSize: withWarning('--message-size', axisOf(parseMessageSize), 'B'),
  preload: withWarning('--preload', axisOf(parsePreload, true)),
  find: oneOf('--find', ['rate'] as const),
  cluster: parseCluster,
  loss: parseLoss,
  runs: (text: string) => parseInteger(text, '--runs', 1, MAX_RUNS),
  timeLimit: (text: string) => parseTimeLimit(text, '--time-limit'),
  maxDetection: (text: string) => parseUpperThreshold(text, '--max-detection', 'ms'),
  maxBandwidth: (text: string) => parseUpperThreshold(text, '--max-bandwidth', 'bytes/s'),
};

/** The options that mean the same as for a run. */
export const SHARED_WITH_RUN = [
  'system',
  'protocol',
  'binary',
  'image',
  'config',
  'profile',
  'set',
  'time',
  'workload',
  'context',
  'dockerHost',
  'groups',
  'regions',
  'rtt',
  'uplink',
  'congestionControl',
  'parallel',
  'seed',
] as const;
