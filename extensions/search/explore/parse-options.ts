/** Parsers for the options that `explore` does not share with a run. Invalid input throws a UserError. */

import { clustersFor, SYSTEMS_CLUSTER } from '../../../harness/app/cluster-registry.ts';
import { MAX_NODES, oneOf, parseList, parseTime } from '../../../harness/app/options/parse-options.ts';
import { UserError, unknownName } from '../../../harness/model/errors.ts';
import { parseDuration, parseInteger } from '../../../harness/model/units.ts';
import { hostFailure } from '../../../nemesis/host-failure.ts';
import { preempt } from '../../../nemesis/preempt.ts';
import { SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { nodes } from '../../maelstrom/declaration.ts';
import { DEPLOYMENT_FLAGS } from '../generate/deployment.ts';
import { type FaultChoice, SAMPLED_KINDS } from '../generate/weighted-faults.ts';

/** The value of `--faults`. With neither field, all kinds are sampled. */
export type FaultSelection = Pick<FaultChoice, 'kinds' | 'excluded'>;

const MAX_TRIALS = 10_000_000;
const MAX_THREADS = 256;
export const SIMULATED_KINDS = [
  ...SEARCHED_NEMESES.map(({ type }) => type),
  hostFailure.type,
  preempt.type,
  ...DEPLOYMENT_FLAGS,
];

export const EXPLORE_PARSERS = {
  workload: oneOf('--workload', nodes.workloads),
  members: (text: string) => parseRange(text, '--members', (part) => parseInteger(part, '--members', 2, MAX_NODES)),
  time: (text: string) => parseRange(text, '--time', parseTime),
  profile: oneOf('--profile', ['quick', 'production', 'random']),
  runs: (text: string) => parseInteger(text, '--runs', 1, MAX_TRIALS),
  for: (text: string) => parseDuration(text, '--for', { suggestedUnit: 's', min: 1000 }),
  parallel: (text: string) => parseInteger(text, '--parallel', 1, MAX_THREADS),
  cluster: oneOf('--cluster', [...new Set([...clustersFor('system', SYSTEMS_CLUSTER), 'kubernetes', 'sim'] as const)]),
  faults: parseKinds,
};

function parseRange(text: string, flag: string, parse: (part: string) => number): readonly [number, number] {
  const [min = '', max = min, ...extra] = text.split('-');
  if (min !== '' && max !== '' && extra.length === 0) {
    const pair = [parse(min), parse(max)] as const;
    if (pair[0] <= pair[1]) return pair;
  }
  throw new UserError(`${flag} is not a range`, text, `use ${flag} MIN-MAX, or one value`);
}

/** Parses `kill,loss`, `none`, or `all,-kill,-loss`, in which `all` may be left out. */
function parseKinds(text: string): FaultSelection {
  if (text.trim().toLowerCase() === 'none') return { kinds: [] };
  const known = [...new Set([...SAMPLED_KINDS, ...SIMULATED_KINDS])];
  const parts = text.split(',').map((part) => part.trim().toLowerCase());
  const excluded = parts.filter((part) => part.startsWith('-')).map((part) => part.slice(1));
  const named = parts.filter((part) => part !== 'all' && !part.startsWith('-'));
  if (named.length === parts.length) return { kinds: checkKinds(parseList(text, '--faults'), known) };
  if (named.length > 0) {
    const hint = 'either list kinds, as in kill,loss, or exclude them, as in all,-kill,-loss';
    throw new UserError('--faults combines a list of kinds with all or an exclusion', text, hint);
  }
  return excluded.length === 0 ? {} : { excluded: checkKinds(excluded, known) };
}

export function checkKinds(kinds: readonly string[], known: readonly string[]): readonly string[] {
  const unknown = kinds.find((kind) => !known.includes(kind));
  if (unknown === undefined) return kinds;
  throw unknownName('unknown fault in --faults', unknown, known, `use none, or any of ${known.join(', ')}`);
}
