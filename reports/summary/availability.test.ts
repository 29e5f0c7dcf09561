import { expect, test } from 'vitest';
import type { Serving } from '../../domain/model/verdict.ts';
import { servingText } from './availability.ts';

const BASELINE: Serving = { system: 'redis', answers: 3912, members: 6, refusals: 0, refused: [], silent: [] };
const SILENT = [{ member: 'n3', forMs: 6200 }];

test('summarizes availability in one sentence, with the number of responses', () => {
  expect(servingText(BASELINE)).toMatchInlineSnapshot(
    `"members always reported that they could serve clients (3,912 responses from 6 members)"`,
  );
  const refused = [
    { members: ['n6'], fromMs: 2000, untilMs: 2100 },
    { members: ['n2'], fromMs: 14_000, untilMs: 29_000 },
    { members: ['n4'], fromMs: 14_000, untilMs: 15_000 },
    { members: ['n2'], fromMs: 30_000, untilMs: 31_000 },
  ];
  expect(servingText({ ...BASELINE, refusals: 301, refused })).toMatchInlineSnapshot(
    `"n2 reported for 16 s in all that it could not serve clients, 2 others for up to 1 s"`,
  );
  const twoLongRefusals = [...refused, { members: ['n3'], fromMs: 14_000, untilMs: 27_000 }];
  expect(servingText({ ...BASELINE, refusals: 301, refused: twoLongRefusals })).toMatchInlineSnapshot(
    `"n2, n3 reported for up to 16 s in all that they could not serve clients, 2 others for up to 1 s"`,
  );
});

test('lists an unserved part of the data first, whatever the members report', () => {
  const unserved = { part: 'slots 0-5460', forMs: 6740 };
  expect(servingText({ ...BASELINE, unserved })).toMatchInlineSnapshot(
    `"no running member served slots 0-5460 for 6.74 s; members always reported that they could serve clients (3,912 responses from 6 members)"`,
  );
  expect(servingText({ ...BASELINE, unserved: { ...unserved, part: 'a and b', parts: 2 } })).toMatchInlineSnapshot(
    `"no running member served a and b for up to 6.74 s; members always reported that they could serve clients (3,912 responses from 6 members)"`,
  );
  expect(servingText({ ...BASELINE, unserved: { ...unserved, totalMs: 12_700 } })).toMatchInlineSnapshot(
    `"no running member served slots 0-5460 for up to 6.74 s at a time (12.7 s in all); members always reported that they could serve clients (3,912 responses from 6 members)"`,
  );
  const others = { part: 'a', forMs: 1180 };
  expect(servingText({ ...BASELINE, unserved: { ...unserved, others } })).toMatchInlineSnapshot(
    `"no running member served slots 0-5460 for 6.74 s, nor a for 1.18 s; members always reported that they could serve clients (3,912 responses from 6 members)"`,
  );
  expect(servingText({ ...BASELINE, unserved: { ...unserved, forMs: 900 } })).toBe(servingText(BASELINE));
});

test('reports only the outage if the system never served clients again', () => {
  const refused = [{ members: ['n6'], fromMs: 9330, untilMs: 47_000 }];
  expect(
    servingText({ ...BASELINE, refusals: 301, refused, notAgain: { fromMs: 9330, forMs: 37_700 } }),
  ).toMatchInlineSnapshot(
    `"redis never resumed serving clients: from 9.33 s to the end of the run, for 37.7 s, no member reported that it could"`,
  );
});

test('does not count an unresponsive member as available', () => {
  expect(servingText({ ...BASELINE, silent: SILENT })).toMatchInlineSnapshot(
    `"the availability of redis is unknown: no response from n3 for 6.2 s (3,912 responses from 6 members)"`,
  );
});
