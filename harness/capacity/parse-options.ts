/** Parsers for the options that `capacity` does not share with a run. Invalid input throws a UserError. */
import { listOf } from '../app/options/parse-options.ts';
import { UserError } from '../model/errors.ts';
import { parseFraction, parseInteger } from '../model/units.ts';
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

export const CAPACITY_PARSERS = {
  members: (text: string) => parseSizes(text, '--members'),
  fit: (text: string) => parseSizes(text, '--fit'),
  cluster: (text: string): 'sim' => {
    if (text.toLowerCase() === 'sim') return 'sim';
    throw new UserError('--cluster can only be sim here', text, 'leave it out to measure real clusters');
  },
  loss: (text: string) => parseFraction(text, '--loss'),
  runs: (text: string) => parseInteger(text, '--runs', 1, MAX_RUNS),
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
  'rate',
  'regions',
  'rtt',
  'parallel',
  'seed',
] as const;
