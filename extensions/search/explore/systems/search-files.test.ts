import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Plan } from '../../../../domain/model/plan.ts';
import { thrownBy } from '../../../../harness/cli/wording.testkit.ts';
import { fixtureJson, fixturePath } from '../../../../harness/test/compat/fixtures.testkit.ts';
import { systems } from '../../../systems/registry.ts';
import type { SearchFinding } from '../../systems/search-record.ts';
import { openSearchDirectory, profileOfSearch, writeFindings } from './search-files.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-search-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const subject = {
  system: 'redis',
  strict: false,
  cluster: 'netns',
  product: 'Redis 7: as usual',
  profile: 'quick',
} as const;

it('resumes a search where it stopped, with its original seed', () => {
  const out = join(root, 'found');
  const first = openSearchDirectory(out, 'a', subject, []);
  Object.assign(first.record, { next: 12, held: 11 });
  first.save();
  const second = openSearchDirectory(out, 'b', subject, []);
  expect(second.record).toMatchObject({ seed: 'a', next: 12, held: 11 });
  second.abandon();
  expect(readdirSync(out)).toEqual(['search.json']);
});

it('resumes with the stored profile', () => {
  const out = join(root, 'quick');
  expect(profileOfSearch(out)).toBeUndefined();
  openSearchDirectory(out, 'a', subject, []).save();
  expect(profileOfSearch(out)).toBe('quick');
});

it('opens the search of a release that had no profiles', () => {
  const out = fixturePath('d2a5012/search');
  const stored = fixtureJson('d2a5012/search/search.json');
  expect(profileOfSearch(out)).toBe('default');
  expect(openSearchDirectory(out, 'a', { ...stored, profile: 'default' }, []).record).toEqual(stored.record);
});

it("migrates the plans of stored findings, and keeps the user's edits to their reports", () => {
  const out = join(root, 'migrated');
  const plan = { ...fixtureJson('f8a873a/run-serf/plan.json'), tracksLimits: true };
  const holder = { plan, rate: { broken: 1, runs: 1 } };
  const finding = { ...holder, property: 'detection', control: holder, atDefaults: holder, seen: { runDir: null } };
  const first = openSearchDirectory(out, 'a', subject, []);
  first.record.finds = [finding as unknown as SearchFinding];
  first.save();
  writeFindings(out, first.record.finds, [], () => 'theirs');

  const declarations = [...systems.values()];
  const { finds } = openSearchDirectory(out, 'a', subject, declarations).record;
  const plans = finds.flatMap((each) => [each.plan, each.control?.plan, each.atDefaults?.plan]);
  expect(plans).toHaveLength(3);
  for (const each of plans) {
    expect(each).not.toHaveProperty('tracksLimits');
    expect(Object.keys(each?.channels[0]?.settings ?? {}).sort()).toEqual(
      Object.keys(systems.get('serf')?.settings ?? {}).sort(),
    );
  }
  writeFindings(out, finds, declarations, () => 'ours');
  expect(readFileSync(join(out, '1-detection', 'failure.md'), 'utf8')).toBe('theirs');
});

it('rejects the directory of a different search, and a corrupt one', () => {
  const out = join(root, 'other');
  openSearchDirectory(out, 'a', subject, []).save();
  expect(() => openSearchDirectory(out, 'a', { ...subject, product: 'Redis 8: as usual' }, [])).toThrow('Redis 7');
  const file = join(out, 'search.json');
  writeFileSync(file, readFileSync(file, 'utf8').slice(0, 40));
  expect(thrownBy(() => openSearchDirectory(out, 'a', subject, []))).toMatchInlineSnapshot(
    `"UserError: the earlier search is not valid JSON (given: <path>); choose a new directory with --out"`,
  );
  writeFileSync(file, '{"format":"hearsay-explore"}');
  expect(thrownBy(() => openSearchDirectory(out, 'a', subject, []))).toMatchInlineSnapshot(
    `"UserError: this version of hearsay cannot resume the search in this file (given: <path>); choose a new directory with --out"`,
  );
});

it('writes a directory per kind of failure and removes stale ones', () => {
  const out = join(root, 'finds');
  const { path } = openSearchDirectory(out, 'a', subject, []);
  const plan = { channels: [], operations: [] } as unknown as Plan;
  const finding = (property: string) => ({ property, plan }) as SearchFinding;
  writeFindings(path, [finding('detection'), finding('lost-writes')], [], ({ property }) => property);
  expect(readdirSync(out).sort()).toEqual(['1-detection', '2-lost-writes']);
  writeFindings(path, [finding('lost-writes')], [], ({ property }) => property);
  expect(readdirSync(out)).toEqual(['1-lost-writes']);
  expect(readFileSync(join(out, '1-lost-writes', 'failure.md'), 'utf8')).toBe('lost-writes');
});

it("preserves the user's edits to a failure report, and the user's files", () => {
  const out = join(root, 'edited');
  const { path } = openSearchDirectory(out, 'a', subject, []);
  const finding = (seed: string) =>
    ({ property: 'detection', plan: { seed, channels: [], operations: [] } as unknown as Plan }) as SearchFinding;
  writeFindings(path, [finding('a')], [], () => 'ours');
  const text = join(out, '1-detection', 'failure.md');
  writeFileSync(text, 'theirs');
  writeFileSync(join(out, '1-detection', 'notes.txt'), 'theirs');
  writeFindings(path, [finding('a')], [], () => 'ours');
  expect(readFileSync(text, 'utf8')).toBe('theirs');
  // Control: a different plan regenerates the report.
  writeFindings(path, [finding('b')], [], () => 'ours');
  expect(readFileSync(text, 'utf8')).toBe('ours');
  writeFindings(path, [], [], () => 'ours');
  expect(readdirSync(join(out, '1-detection'))).toEqual(['notes.txt']);
});
