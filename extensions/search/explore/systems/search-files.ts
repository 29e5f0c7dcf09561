/**
 * The output directory of a search on a real system: `search.json` to resume from, `runs/` with the failing runs, and
 * for each kind of failure its plans and a bug report for the system's maintainers.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Plan, planText } from '../../../../domain/model/plan.ts';
import { withMaskedSettings } from '../../../../domain/model/plans/masked-settings.ts';
import { HEARSAY_VERSION } from '../../../../domain/model/version.ts';
import { readText } from '../../../../harness/app/execution/files.ts';
import { createRunDirectory } from '../../../../harness/app/execution/run-directory.ts';
import { removeEmptyDirectories, removeFile } from '../../../../harness/host/directories.ts';
import { migrateFoundPlan, migrateSearchFile } from '../../../../harness/migrations/search.ts';
import type { Profile } from '../../../../harness/plan/plan-request.ts';
import { writeAllAtomically, writeAtomically } from '../../../../harness/run/store/store.ts';
import type { AnyDeclaration } from '../../../../impl/protocol.ts';
import { attempt } from '../../../../util/attempt.ts';
import { UserError } from '../../../../util/errors.ts';
import { GENERATOR_REVISION } from '../../generate/generator.ts';
import { emptyRecord, type SearchFinding, type SearchRecord } from '../../systems/search-record.ts';

const SEARCH_FILE = 'search.json';
const FORMAT = 'hearsay-product-search';
const VERSION = 1;

/** The parameters shared by all runs of one search. */
export interface SearchSubject {
  readonly system: string;
  readonly strict: boolean;
  readonly cluster: string;
  /** A description of the system's version and settings. */
  readonly product: string;
  /** The timeout profile of generated plans. */
  readonly profile: Profile;
}

interface SearchFile extends SearchSubject {
  readonly format: typeof FORMAT;
  readonly version: typeof VERSION;
  readonly hearsay: string;
  /** The revision that generated the latest plans. Any can resume a search, since findings hold their plans. */
  readonly generator: number;
  readonly record: SearchRecord;
}

export interface SearchDirectory {
  readonly path: string;
  readonly record: SearchRecord;
  /** Returns an unused directory path for the next run. */
  newRun(): string;
  save(): void;
  /** Removes what this invocation created, if nothing was run. */
  abandon(): void;
}

/**
 * Returns the profile of the search stored in `out`. Undefined if there is none or `openSearchDirectory` will reject
 * it.
 */
export function profileOfSearch(out: string | undefined): Profile | undefined {
  const file = join(out ?? '', SEARCH_FILE);
  if (out === undefined || !existsSync(file)) return undefined;
  return attempt(() => parseSearch(file).profile);
}

const parseSearch = (file: string): Partial<SearchFile> =>
  migrateSearchFile(JSON.parse(readText(file, 'the earlier search')));

/** Opens the directory of an earlier search to resume it, or creates a new one. Throws a UserError. */
export function openSearchDirectory(
  out: string | undefined,
  seed: string,
  subject: SearchSubject,
  declarations: readonly AnyDeclaration[],
): SearchDirectory {
  const file = out === undefined ? undefined : join(out, SEARCH_FILE);
  const earlier = file !== undefined && existsSync(file) ? readSearch(file, subject, declarations) : undefined;
  const created = earlier === undefined ? createRunDirectory(out, seed, new Date()) : undefined;
  const path = created?.path ?? out ?? '';
  const record = earlier ?? emptyRecord(seed);
  let runs = 0;
  return {
    path,
    record,
    newRun() {
      let run: string;
      do run = join(path, 'runs', String(++runs));
      while (existsSync(run));
      return run;
    },
    save() {
      const content: SearchFile = {
        format: FORMAT,
        version: VERSION,
        hearsay: HEARSAY_VERSION,
        generator: GENERATOR_REVISION,
        ...subject,
        record,
      };
      writeAtomically(join(path, SEARCH_FILE), `${JSON.stringify(content, withMaskedSettings)}\n`);
    },
    abandon: () => created?.discard(),
  };
}

function readSearch(file: string, subject: SearchSubject, declarations: readonly AnyDeclaration[]): SearchRecord {
  const hint = 'choose a new directory with --out';
  let stored: Partial<SearchFile>;
  try {
    stored = parseSearch(file);
  } catch (error) {
    if (error instanceof UserError) throw error;
    throw new UserError('the earlier search is not valid JSON', file, hint);
  }
  if (stored.format !== FORMAT || stored.version !== VERSION || stored.record === undefined) {
    throw new UserError('this version of hearsay cannot resume the search in this file', file, hint);
  }
  const { record } = stored;
  const describe = ({ strict, cluster, product: description }: Partial<SearchSubject>): string =>
    `${description} on ${cluster}${strict === true ? ', with --strict' : ''}`;
  if (stored.system !== subject.system || describe(stored) !== describe(subject)) {
    const problem = 'the directory contains a search with a different setup';
    throw new UserError(problem, describe(stored), `use the same setup, or ${hint}`);
  }
  // Rebase run paths: the directory may have moved, or the working directory may differ.
  const rebase = (runDir: string | null) => (runDir === null ? null : join(dirname(file), 'runs', basename(runDir)));
  const migrated = <T extends { readonly plan: Plan }>(holder: T): T => ({
    ...holder,
    plan: migrateFoundPlan(holder.plan, declarations),
  });
  const findings = record.finds.map((each) => ({
    ...migrated(each),
    control: each.control && migrated(each.control),
    atDefaults: each.atDefaults && migrated(each.atDefaults),
    seen: { ...each.seen, runDir: rebase(each.seen.runDir) },
  }));
  return { ...record, finds: findings };
}

/** Returns the directory of one kind of failure, such as `2-detection`. */
export const findingDirectory = (dir: string, { property }: SearchFinding, index: number): string =>
  join(dir, `${index + 1}-${property}`);

export const FINDING_FILES = {
  plan: 'plan.json',
  control: 'control.json',
  atDefaults: 'defaults.json',
  text: 'failure.md',
} as const;

/**
 * Writes a directory per kind of failure. `textOf` formats the bug report. Existing files, including the user's edits,
 * are kept as long as the plans are unchanged. Other files are never touched.
 */
export function writeFindings(
  dir: string,
  findings: readonly SearchFinding[],
  declarations: readonly AnyDeclaration[],
  textOf: (finding: SearchFinding, index: number) => string,
): void {
  const holds = (path: string, text: string): boolean => {
    const stored = existsSync(path) ? readFileSync(path, 'utf8') : '';
    // The plans of a resumed search have been migrated, and their files have not.
    return stored === text || attempt(() => planText(migrateFoundPlan(JSON.parse(stored), declarations))) === text;
  };
  const wanted = new Set(findings.map((finding, index) => findingDirectory(dir, finding, index)));
  for (const name of readdirSync(dir).filter((entry) => /^\d+-[a-z-]+$/.test(entry))) {
    const findingDir = join(dir, name);
    if (wanted.has(findingDir) || !existsSync(join(findingDir, FINDING_FILES.plan))) continue;
    for (const file of Object.values(FINDING_FILES)) removeFile(join(findingDir, file));
    removeEmptyDirectories([findingDir]);
  }
  findings.forEach((finding, index) => {
    const findingDir = findingDirectory(dir, finding, index);
    const pathOf = (file: keyof typeof FINDING_FILES): string => join(findingDir, FINDING_FILES[file]);
    const plans = {
      plan: planText(finding.plan),
      control: finding.control === undefined ? '' : planText(finding.control.plan),
      atDefaults: finding.atDefaults === undefined ? '' : planText(finding.atDefaults.plan),
    };
    const files = Object.entries(plans) as [keyof typeof plans, string][];
    if (files.every(([file, text]) => holds(pathOf(file), text)) && existsSync(pathOf('text'))) return;
    mkdirSync(findingDir, { recursive: true });
    const present = files.filter(([, text]) => text !== '').map(([file, text]) => [FINDING_FILES[file], text]);
    writeAllAtomically(findingDir, { ...Object.fromEntries(present), [FINDING_FILES.text]: textOf(finding, index) });
    for (const [file, text] of files) if (text === '') removeFile(pathOf(file));
  });
}
