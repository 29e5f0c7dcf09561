/** explore.json: the search results of one machine, and how the files of several machines are merged. */

import type { BuildPart } from '../../domain/model/recorded/build.ts';
import { exitCodeFor } from '../../domain/model/results/exit-code.ts';
import { areExpectationResults } from '../../domain/model/results/expectation.ts';
import { isFields } from '../../harness/migrations/fields.ts';
import { migrateExploreFile } from '../../harness/migrations/search.ts';
import { NAME_PATTERN } from '../../nemesis/contract/plan-limits.ts';
import { attempt } from '../../util/attempt.ts';
import { UserError } from '../../util/errors.ts';
import type { Shard } from './explore.ts';
import { GENERATOR_REVISION } from './generate/generator.ts';
import type { TrialSpace } from './generate/trial-space.ts';
import { addTally, emptyTally, type SearchTally, trialCount } from './tally.ts';
import { missedClaims } from './tested-claims.ts';

const EXPLORE_FORMAT = 'hearsay-explore';
const EXPLORE_VERSION = 1;

/** `tested` is the build that members start with. The others have the names of their flags. */
export type SearchedBuilds = Readonly<Partial<Record<'tested' | 'upgradeTo' | 'against', BuildPart>>>;

export interface ExploreFile {
  readonly format: typeof EXPLORE_FORMAT;
  readonly version: typeof EXPLORE_VERSION;
  readonly hearsay: string;
  /** The revision of the plan generator. */
  readonly generator: number;
  readonly seed: string;
  /**
   * The number of trials of the search over all its shards. With `budgetMs`, the number that the shards of this file
   * ran.
   */
  readonly seeds: number;
  /** The time budget of each shard, if the search had no number of trials. */
  readonly budgetMs?: number | undefined;
  readonly all: boolean;
  readonly space: TrialSpace;
  readonly shards: readonly Shard[];
  /** All trials of these shards are done, or their `budgetMs` is used up. */
  readonly complete: boolean;
  /** Elapsed time, summed over all machines. */
  readonly elapsedMs: number;
  /** Names of the per-trial metrics, whose values are in `tally.figures`. Undefined if the search recorded none. */
  readonly measured?: readonly string[] | undefined;
  /** The revision of the definitions that these metrics follow. */
  readonly definitions?: number | undefined;
  /** The caveats that the protocols declare, if any. */
  readonly caveats?: readonly string[] | undefined;
  /** The Go programs that ran. */
  readonly builds?: SearchedBuilds | undefined;
  readonly tally: SearchTally;
}

export function exploreFile(fields: Omit<ExploreFile, 'format' | 'version' | 'generator'>): ExploreFile {
  return { format: EXPLORE_FORMAT, version: EXPLORE_VERSION, generator: GENERATOR_REVISION, ...fields };
}

/**
 * Parses an explore.json; SearchTally documents the keys of `tally`. Throws a UserError if the text is not a valid one.
 */
export async function parseExploreFile(text: string, path: string): Promise<ExploreFile> {
  const hint = 'pass an explore.json written by hearsay explore';
  const raw = attempt((): unknown => JSON.parse(text));
  if (raw === undefined) throw new UserError(`${path} is truncated or not JSON`, undefined, hint);
  const head = isFields(raw) ? raw : {};
  if (head.format !== EXPLORE_FORMAT) throw new UserError(`${path} is not a search result`, undefined, hint);
  if (head.version !== EXPLORE_VERSION) {
    throw new UserError(`${path} has an unsupported format version`, String(head.version), hint);
  }
  const { z } = await import('zod');
  const count = z.number().int().min(0);
  const counts = z.record(z.string(), count);
  const range = z.tuple([z.number(), z.number()]);
  const module = z.object({
    path: z.string(),
    revision: z.object({ commit: z.string() }).optional(),
    leftOut: z.array(z.string()).optional(),
  });
  const code = z.object({
    packages: z.array(z.object({ package: z.string(), covered: count, statements: count })),
    files: z.array(
      z.object({ package: z.string(), name: z.string(), blocks: z.array(z.array(count).length(6)), exported: counts }),
    ),
  });
  const schema = z.object({
    hearsay: z.string(),
    generator: count,
    seed: z.string(),
    seeds: count,
    budgetMs: z.number().min(0).optional(),
    all: z.boolean(),
    space: z.object({
      protocols: z.array(z.string()),
      nodes: range,
      timeMs: range,
      settings: z.enum(['quick', 'drawn', 'production']),
      binary: z.string().optional(),
      upgradeTo: z.string().optional(),
      expect: z
        .array(
          z.object({
            property: z.string(),
            form: z.string(),
            reason: z.string(),
            faults: z.array(z.string()).optional(),
          }),
        )
        .optional(),
      system: z
        .object({ system: z.string(), binary: z.string().optional(), upgradeTo: z.array(z.string()).optional() })
        .optional(),
    }),
    shards: z.array(z.object({ index: count.min(1), of: count.min(1) }).refine(({ index, of }) => index <= of)).min(1),
    complete: z.boolean(),
    elapsedMs: z.number().min(0),
    measured: z.array(z.string()).optional(),
    definitions: count.optional(),
    caveats: z.array(z.string()).optional(),
    builds: z
      .record(z.string(), z.object({ name: z.string(), digest: z.string(), module: module.optional() }))
      .optional(),
    tally: z.object({
      code: code.optional(),
      tried: count,
      counted: count.nullable(),
      claims: z.record(z.string(), z.object({ tested: count, missed: count })),
      impossible: count,
      idle: count,
      undecidable: count.optional(),
      valid: count,
      invalid: count,
      unknown: count,
      brokenBeyond: count,
      excused: counts,
      expectations: z.custom(areExpectationResults).optional(),
      unclear: z.array(z.object({ trial: count, text: z.string() })),
      coverage: z.object({ kinds: counts, overlaps: counts, sometimes: counts }),
      groups: z.array(
        z.object({
          trial: count,
          seed: z.string(),
          // Restricted because it becomes part of a file name.
          property: z.string().regex(NAME_PATTERN),
          channel: z.string().nullable(),
          shape: z.string(),
          summary: z.string(),
          forms: z.array(z.string()).optional(),
          count: count.min(1),
          trials: z.array(count),
          plan: z.object({ seed: z.string(), faults: z.array(z.object({ id: z.string(), type: z.string() })) }),
        }),
      ),
      figures: z.array(z.array(z.number().nullable()).min(1)),
    }),
  });
  const file: unknown = migrateExploreFile(head);
  const parsed = schema.safeParse(file);
  // The schema's copy would lack the fields that it does not check.
  if (parsed.success) return file as ExploreFile;
  const [issue] = parsed.error.issues;
  throw new UserError(`${path} is invalid at ${issue?.path.join('.')}`, issue?.message, hint);
}

/** Merges shard files. Throws a UserError if they come from different searches, or contain the same shard twice. */
export function mergeExploreFiles(
  files: readonly { readonly path: string; readonly file: ExploreFile }[],
): ExploreFile {
  const [first] = files;
  if (first === undefined) throw new UserError('there is nothing to merge', undefined, 'pass explore.json files');
  const tally = emptyTally();
  const seen = new Map<number, string>();
  const shards: Shard[] = [];
  let elapsedMs = 0;
  for (const { path, file } of files) {
    const differing = firstDifference(first.file, file);
    if (differing !== undefined) {
      const hint = 'merge shards of one search only';
      throw new UserError(`${path} and ${first.path} differ in ${differing}`, undefined, hint);
    }
    for (const shard of file.shards) {
      const before = seen.get(shard.index);
      if (before !== undefined) {
        const given = `shard ${shard.index}/${shard.of}`;
        throw new UserError(`${path} contains the same shard as ${before}`, given, 'pass each shard once');
      }
      seen.set(shard.index, path);
      shards.push(shard);
    }
    addTally(tally, file.tally);
    elapsedMs += file.elapsedMs;
  }
  shards.sort((a, b) => a.index - b.index);
  const complete = files.every(({ file }) => file.complete) && shards.length === first.file.shards[0]?.of;
  const seeds = first.file.budgetMs === undefined ? first.file.seeds : trialCount(tally);
  return { ...first.file, seeds, shards, complete, elapsedMs, tally };
}

type LabelledFields = readonly (readonly [string, (file: ExploreFile) => unknown])[];

/**
 * If two searches agree on these fields, trials with the same number have the same plan, unless their generators differ
 * (`haveSamePlans`).
 */
const SAME_PLANS: LabelledFields = [
  ['--seed', ({ seed }) => seed],
  [
    'the search space (protocols, members, time, settings, rate)',
    ({ space }) => ({
      ...space,
      // It follows from the generator and the other fields.
      deploys: undefined,
      api: undefined,
      omitted: undefined,
      expect: undefined,
      binary: undefined,
      system: space.system && { ...space.system, binary: undefined },
    }),
  ],
];
/** Only for searches of one generator, since those of two have other plans anyway. */
const SAME_OMITTED: LabelledFields = [
  ['which of --members, --time and --profile were given', ({ space }) => space.omitted],
];
const SAME_SEARCH: LabelledFields = [
  ['the version of hearsay', ({ hearsay, generator }) => [hearsay, generator]],
  ...SAME_PLANS,
  ...SAME_OMITTED,
  ['their expected failures', ({ space }) => space.expect],
  ['--binary', ({ space, builds }) => (space.binary && builds?.tested?.digest) ?? space.system?.binary],
  ['the code that they built', ({ tally }) => tally.code?.files.map(({ name, blocks }) => [name, blocks.length])],
  ['--for', ({ budgetMs }) => budgetMs],
  ['--runs', ({ seeds, budgetMs }) => budgetMs ?? seeds],
  ['--keep-going', ({ all }) => all],
  ['the metrics of their trials, or how these are defined', ({ measured, definitions }) => [measured, definitions]],
  ['the number of shards', ({ shards }) => [...new Set(shards.map((shard) => shard.of))]],
];

function firstDifference(a: ExploreFile, b: ExploreFile, fields = SAME_SEARCH): string | undefined {
  return fields.find(([, of]) => JSON.stringify(of(a)) !== JSON.stringify(of(b)))?.[0];
}

/** Names the first option that makes two searches generate different plans; undefined if their plans are the same. */
export function searchDifference(a: ExploreFile, b: ExploreFile): string | undefined {
  return firstDifference(a, b, a.generator === b.generator ? [...SAME_PLANS, ...SAME_OMITTED] : SAME_PLANS);
}

/** Whether each trial has the same plan in two searches without a `searchDifference`. */
export const haveSamePlans = (a: ExploreFile, b: ExploreFile): boolean =>
  a.generator === b.generator && JSON.stringify(a.space.api) === JSON.stringify(b.space.api);

/** Returns the exit code, with the same precedence as for repeated runs: invalid, then unknown, then ok. */
export function exploreExitCode(tally: SearchTally): number {
  return exitCodeFor({
    invalid: tally.invalid > 0,
    unknown: tally.unknown > 0 || tally.tried === 0 || missedClaims(tally.claims).length > 0,
  });
}
