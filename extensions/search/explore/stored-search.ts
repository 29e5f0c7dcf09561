/** The directory of a search in the simulator: explore.json, and a plan for each kind of failure. */

import { join } from 'node:path';
import { withMaskedSettings } from '../../../domain/model/plans/masked-settings.ts';
import { isDirectory, type OutputDirectory, readText, writeOutputFiles } from '../../../harness/app/execution/files.ts';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import { type ExploreFile, parseExploreFile } from '../explore-file.ts';
import type { FailureGroup } from '../tally.ts';
import { codeCoverageFiles } from './code-coverage.ts';

export const EXPLORE_FILE = 'explore.json';

/** Returns the result file that a directory or a file on the command line stands for. */
export const explorePathOf = (path: string): string => (isDirectory(path) ? join(path, EXPLORE_FILE) : path);

/** Rejects with a UserError. */
export const readExploreFile = async (path: string): Promise<ExploreFile> =>
  parseExploreFile(readText(path, 'the search result'), path);

export const exploreText = (file: ExploreFile): string => `${JSON.stringify(file, withMaskedSettings)}\n`;

/** Returns the name of the files of a search's `index`th kind of failure, without their suffix. */
export const failureName = ({ property }: FailureGroup, index: number): string => `${property}-${index + 1}`;

export interface StoredSearch {
  readonly directory: string;
  readonly planPaths: ReadonlyMap<FailureGroup, string>;
}

/** Without `outDir`, only a search that found a failure is stored, in a new directory. */
export function storeSearch(file: ExploreFile, outDir: OutputDirectory | undefined): StoredSearch | undefined {
  const { groups, code } = file.tally;
  if (outDir === undefined && groups.length === 0) return undefined;
  const output = outDir ?? createRunDirectory(undefined, file.seed, new Date());
  const plans = groups.map((group, index) => ({ group, name: `${failureName(group, index)}.plan.json` }));
  const texts = plans.map(({ group, name }) => [name, `${JSON.stringify(group.plan, withMaskedSettings, 1)}\n`]);
  writeOutputFiles(output, {
    ...Object.fromEntries(texts),
    ...codeCoverageFiles(code),
    [EXPLORE_FILE]: exploreText(file),
  });
  const planPaths = new Map(plans.map(({ group, name }) => [group, join(output.path, name)]));
  return { directory: output.path, planPaths };
}
