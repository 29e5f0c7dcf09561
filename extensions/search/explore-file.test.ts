import { expect, it } from 'vitest';
import { fixtureJson } from '../../harness/test/compat/fixtures.testkit.ts';
import { haveSamePlans, mergeExploreFiles, parseExploreFile } from './explore-file.ts';
import { verdictChanges } from './verdict-changes.ts';

const [FIRST, LATER] = ['f8a873a', 'eb35736'].map((release) => fixtureJson(`${release}/found/explore.json`));

const parse = (stored: object) => parseExploreFile(JSON.stringify(stored), 'explore.json');
const withTally = (stored: typeof FIRST, fields: object) => parse({ ...stored, tally: { ...stored.tally, ...fields } });

it('keeps all that the first release stored, and invents no count', async () => {
  const file = await parse(FIRST);
  expect(file).toMatchObject(FIRST);
  const merged = mergeExploreFiles([{ path: 'a', file }]);
  expect([merged.tally.counted, merged.tally.claims, merged.tally.figures]).toEqual([null, {}, []]);
  expect(merged.tally.groups.map(({ trials }) => trials)).toEqual([[FIRST.tally.groups[0].trial]]);
  expect(await parse(merged)).toEqual(merged);
});

it('leaves a file with a generator as it is, and rejects it if it lacks a count', async () => {
  expect(await parse(LATER)).toEqual(LATER);
  await expect(withTally(LATER, { claims: undefined })).rejects.toThrow('tally.claims');
});

it('does not take claims that were not counted for claims that were not tested', async () => {
  const counted = await withTally(FIRST, {
    tried: 100,
    groups: [],
    claims: { 'swim/ghosts': { tested: 100, missed: 0 } },
  });
  const uncounted = await withTally(FIRST, { tried: 100, groups: [] });
  expect(haveSamePlans(counted, uncounted)).toBe(false);
  expect(verdictChanges(counted, uncounted)).toEqual([]);
  const shards = [counted, uncounted].map((file) => ({ path: 'a', file }));
  expect(() => mergeExploreFiles(shards)).toThrow('the version of hearsay');
});

it('finds more excused violations between searches that counted them only in total', async () => {
  const excusing = (brokenBeyond: number) => withTally(FIRST, { tried: 100, brokenBeyond });
  expect(verdictChanges(await excusing(0), await excusing(30))).toMatchObject([{ change: 'worse' }]);
  expect(verdictChanges(await excusing(29), await excusing(30))).toEqual([]);
});
