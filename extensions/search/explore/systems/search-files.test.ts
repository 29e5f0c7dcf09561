import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { thrownBy } from '../../../../harness/cli/wording.testkit.ts';
import type { Plan } from '../../../../harness/model/plan.ts';
import type { SearchFinding } from '../../systems/search-record.ts';
import { openSearchDirectory, profileOfSearch, writeFindings } from './search-files.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-search-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const subject = { system: 'redis', strict: false, cluster: 'netns', product: 'Redis 7: as usual' };

it('resumes a search where it stopped, with its original seed', () => {
  const out = join(root, 'found');
  const first = openSearchDirectory(out, 'a', subject);
  Object.assign(first.record, { next: 12, held: 11 });
  first.save();
  const second = openSearchDirectory(out, 'b', subject);
  expect(second.record).toMatchObject({ seed: 'a', next: 12, held: 11 });
  second.abandon();
  expect(readdirSync(out)).toEqual(['search.json']);
});

it('resumes with the stored profile, or the default profile for a search from an earlier version', () => {
  const out = join(root, 'earlier');
  expect(profileOfSearch(out)).toBeUndefined();
  openSearchDirectory(out, 'a', subject).save();
  expect(profileOfSearch(out)).toBe('default');
  // A search from an earlier version has no runs with other settings, and still opens.
  expect(openSearchDirectory(out, 'a', { ...subject, profile: 'default' }).record.seed).toBe('a');
  const quick = join(root, 'quick');
  openSearchDirectory(quick, 'a', { ...subject, profile: 'quick' }).save();
  expect(profileOfSearch(quick)).toBe('quick');
});

it('rejects the directory of a different search, and a corrupt one', () => {
  const out = join(root, 'other');
  openSearchDirectory(out, 'a', subject).save();
  expect(() => openSearchDirectory(out, 'a', { ...subject, product: 'Redis 8: as usual' })).toThrow('Redis 7');
  const file = join(out, 'search.json');
  writeFileSync(file, readFileSync(file, 'utf8').slice(0, 40));
  expect(thrownBy(() => openSearchDirectory(out, 'a', subject))).toMatchInlineSnapshot(
    `"UserError: the earlier search is not valid JSON (given: <path>); choose a new directory with --out"`,
  );
  writeFileSync(file, '{"format":"hearsay-explore"}');
  expect(thrownBy(() => openSearchDirectory(out, 'a', subject))).toMatchInlineSnapshot(
    `"UserError: this version of hearsay cannot resume the search in this file (given: <path>); choose a new directory with --out"`,
  );
});

it('writes a directory per kind of failure and removes stale ones', () => {
  const out = join(root, 'finds');
  const { path } = openSearchDirectory(out, 'a', subject);
  const plan = { channels: [], operations: [] } as unknown as Plan;
  const finding = (property: string) => ({ property, plan }) as SearchFinding;
  writeFindings(path, [finding('detection'), finding('lost-writes')], ({ property }) => property);
  expect(readdirSync(out).sort()).toEqual(['1-detection', '2-lost-writes']);
  writeFindings(path, [finding('lost-writes')], ({ property }) => property);
  expect(readdirSync(out)).toEqual(['1-lost-writes']);
  expect(readFileSync(join(out, '1-lost-writes', 'failure.md'), 'utf8')).toBe('lost-writes');
});

it("preserves the user's edits to a failure report, and the user's files", () => {
  const out = join(root, 'edited');
  const { path } = openSearchDirectory(out, 'a', subject);
  const finding = (seed: string) =>
    ({ property: 'detection', plan: { seed, channels: [], operations: [] } as unknown as Plan }) as SearchFinding;
  writeFindings(path, [finding('a')], () => 'ours');
  const text = join(out, '1-detection', 'failure.md');
  writeFileSync(text, 'theirs');
  writeFileSync(join(out, '1-detection', 'notes.txt'), 'theirs');
  writeFindings(path, [finding('a')], () => 'ours');
  expect(readFileSync(text, 'utf8')).toBe('theirs');
  // Control: a different plan regenerates the report.
  writeFindings(path, [finding('b')], () => 'ours');
  expect(readFileSync(text, 'utf8')).toBe('ours');
  writeFindings(path, [], () => 'ours');
  expect(readdirSync(join(out, '1-detection'))).toEqual(['notes.txt']);
});
