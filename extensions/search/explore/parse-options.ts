/** The options of `explore`, for the command line and hearsay.yaml. Invalid input throws a UserError. */

import { DEFAULT_CHANGE } from '../../../domain/slo/compare.ts';
import { clustersFor, SYSTEMS_CLUSTER } from '../../../harness/app/cluster-registry.ts';
import {
  choice,
  commaList,
  duration,
  integer,
  parsed,
  text,
  toggle,
  under,
} from '../../../harness/app/options/option-kinds.ts';
import { MAX_NODES, parseList } from '../../../harness/app/options/parse-options.ts';
import { RUN_OPTIONS, reworded, shared } from '../../../harness/app/options/run-options.ts';
import { hostFailure } from '../../../nemesis/host-failure.ts';
import { preempt } from '../../../nemesis/preempt.ts';
import { SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import { parseFraction, parseInteger } from '../../../util/units.ts';
import { nodes } from '../../maelstrom/declaration.ts';
import type { Shard } from '../explore.ts';
import { DEPLOYMENT_FLAGS } from '../generate/deployment.ts';
import { type FaultChoice, SAMPLED_KINDS } from '../generate/weighted-faults.ts';

/** The value of `--faults`. With neither field, all kinds are sampled. */
export type FaultSelection = Pick<FaultChoice, 'kinds' | 'excluded'>;

const MAX_TRIALS = 10_000_000;
const MAX_THREADS = 256;
const MAX_PODS = 10_000;
export const SIMULATED_KINDS = [
  ...SEARCHED_NEMESES.map(({ type }) => type),
  hostFailure.type,
  preempt.type,
  ...DEPLOYMENT_FLAGS,
];

export const EXPLORE_OPTIONS = {
  ...under('What to search (default: --protocol suite):', {
    ...shared('protocol'),
    ...reworded({
      system: 'a real system, or your adapter',
      program: 'a Maelstrom program for the simulator: Go, Rust or JavaScript source',
    }),
  }),
  ...under('Plans:', {
    workload: choice('<name>', nodes.workloads, 'with --program: broadcast (default), g-set, g-counter, ...'),
    members: parsed(
      '<n|range>',
      rangeOf((part, flag) => parseInteger(part, flag, 2, MAX_NODES)),
      'cluster size: 7, or a range (default: 4-9; a simulated system: 3-4; otherwise with --against: 3-5)',
    ),
    time: parsed(
      '<duration|range>',
      rangeOf(RUN_OPTIONS.time.parse),
      'duration of a run: 20s, or a range (default: 5s-30s, mostly short); a few plans need longer',
    ),
    profile: choice(
      '<name>',
      ['quick', 'production', 'random'],
      'quick, production or random settings (default: random for protocols, otherwise quick). On real clusters, quick retries a failure with production timeouts',
    ),
    ...reworded({
      rate: 'operations per workload, cluster-wide: 20/s (default: random)',
      seed: 'same seed, same plans (default: random)',
    }),
  }),
  ...under('Compare with an older build:', {
    against: text(
      '<build>',
      "fail only on regressions from this Go checkout or version, or your protocol's old module",
      ['cliOnly'],
    ),
    minChange: parsed('<p>', parseFraction, `ignore smaller changes of metrics (default: ${100 * DEFAULT_CHANGE}%)`, [
      'cliOnly',
    ]),
    plan: text('<file>', 'compare the builds on this plan only, and list what is worse', ['cliOnly']),
    failOnFlaky: toggle('also fail on a new failure that does not recur', ['cliOnly']),
  }),
  ...under('Search and output:', {
    runs: integer(1, MAX_TRIALS, 'trials in the simulator (default: 1000; with --for, no limit)'),
    for: duration({ min: 1000 }, 'how long to search (default: 30m on real clusters)'),
    keepGoing: toggle('collect all failures'),
    parallel: integer(
      1,
      MAX_THREADS,
      'worker threads, or maximum concurrent clusters of a system (default: 1 thread per CPU, or the clusters that the host carries)',
    ),
    shard: parsed('<i/n>', parseShard, 'run one part of the search, such as 2/4; hearsay merge combines the parts', [
      'cliOnly',
    ]),
    job: integer(
      1,
      MAX_PODS,
      'print a Kubernetes Job that shards the search over this many pods, for kubectl create --filename -',
      ['cliOnly'],
    ),
    ...reworded({ out: 'output directory (default: runs/TIME-SEED, only if something failed)' }),
    ...shared('json'),
  }),
  ...under('With --system:', {
    ...shared('binary'),
    ...reworded({ image: 'run members in this container image; with --job, the image of its pods' }),
    ...shared('strict'),
    ...reworded({
      upgradeTo:
        'in sim, every plan has a rollout to this Go build, or to the configuration file or NAME=VALUE of a system',
    }),
    cluster: choice(
      '<kind>',
      [...new Set([...clustersFor('system', SYSTEMS_CLUSTER), 'kubernetes', 'sim'] as const)],
      'netns, docker, kubernetes with --image, or sim for a Go service (default: netns; docker with --image)',
    ),
  }),
  ...under('Plans:', {
    faults: commaList(
      '<kinds>',
      parseKinds,
      `kinds of fault to sample, or none: ${SAMPLED_KINDS.join(', ')}, ... (default: all); all,-kill excludes one`,
      ['names'],
    ),
    ...reworded({ set: 'override a setting; repeatable' }),
  }),
};

function rangeOf(parse: (part: string, flag: string) => number) {
  return (given: string, flag: string): readonly [number, number] => {
    const [min = '', max = min, ...extra] = given.split('-');
    if (min !== '' && max !== '' && extra.length === 0) {
      const pair = [parse(min, flag), parse(max, flag)] as const;
      if (pair[0] <= pair[1]) return pair;
    }
    throw new UserError(`${flag} is not a range`, given, `use ${flag} MIN-MAX, or one value`);
  };
}

function parseShard(text: string): Shard {
  const match = /^(\d{1,6})\/(\d{1,6})$/.exec(text.trim());
  const index = Number(match?.[1]);
  const count = Number(match?.[2]);
  if (match !== null && index >= 1 && index <= count) return { index, of: count };
  throw new UserError('--shard must be I/N, with I from 1 to N', text, 'for example: --shard 2/4');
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
