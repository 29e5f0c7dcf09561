import { expect, test } from 'vitest';
import { junit } from './junit.ts';
import { testedOf } from './summary/build.ts';
import { syntheticRun } from './synthetic-run.testkit.ts';
import { xmlError } from './well-formed.testkit.ts';

test('writes one case per property and SLO: invalid fails, unknown is an error, not-applicable is skipped', () => {
  const { verdict } = syntheticRun({ operations: 4 }).input;
  const xml = junit(verdict, 32);
  expect(xmlError(xml)).toBeUndefined();
  expect(xml).toContain('<testsuites name="hearsay" tests="8" failures="2" errors="1" skipped="1" time="32.000">');
  expect(xml.match(/<testcase /g)).toHaveLength(8);
  expect(xml).toMatch(/name="lost-writes \[anti-entropy\]"><failure type="invalid" message="1 of 290 /);
  expect(xml).toMatch(/name="refutation \[swim\]"><error type="unknown" message="2 suspicions /);
  expect(xml).toMatch(/name="broadcast-safety"><skipped message="No reliable /);
  const slo = /name="delivery_ms.p99 &lt; 50 \(during=partition\)"><failure type="slo" message="([^"]+)"/.exec(xml);
  expect(slo).not.toBeNull();
  expect(slo?.[1]).toMatchInlineSnapshot(`"not measured, threshold &lt; 50 ms"`);
  expect(xml).toContain('Write 118 of k1 by n3 was acknowledged');
});

test('begins the body of each failure and error with its message', () => {
  const xml = junit(syntheticRun({ operations: 4 }).input.verdict, 32);
  const cases = [...xml.matchAll(/<(?:failure|error) type="\w+" message="([^"]+)">(.*)/g)];
  expect(cases).toHaveLength(2);
  for (const [, message, firstLine] of cases) expect(firstLine).toBe(message);
});

test('gives the cases of repeated runs distinct names that do not depend on the seed', () => {
  const { verdict } = syntheticRun({ operations: 4 }).input;
  const identities = (seed: string, run?: string): string[] =>
    [
      ...junit({ ...verdict, seed }, 32, run).matchAll(
        /<testsuite name="[^"]*"|<testcase classname="[^"]*" name="[^"]*"/g,
      ),
    ].map(([identity]) => identity);
  const [first, second] = [identities('a-1', 'run 1'), identities('a-2', 'run 2')];
  expect(new Set([...first, ...second]).size).toBe(2 * 9);
  expect(identities('b-1', 'run 1')).toEqual(first);
  expect(first).toContain('<testcase classname="hearsay.property" name="lost-writes [anti-entropy], run 1"');
  // Users' CI systems already track a single run's cases by these names.
  expect(identities('a')).toContain('<testcase classname="hearsay.property" name="lost-writes [anti-entropy]"');
  expect(identities('a')[0]).toMatch(/^<testsuite name="hearsay seed a on /);
});

test('names the faults and the revision, and keeps the released name of the suite', () => {
  const verdict = { ...syntheticRun({ operations: 4 }).input.verdict, seed: '1', cluster: 'sim' };
  const build = { digest: '', configuration: '', parts: [], revision: { commit: '0123456789', changes: 'a' } };
  const tested = testedOf('3 members, 5 s, sim; partition; loss 10 %', build);
  expect(junit(verdict, 1, undefined, tested)).toContain('name="hearsay seed 1 on sim"');
  const labelled = junit(verdict, 1, 'run 2', tested);
  expect(labelled).toContain('name="hearsay run 2 on sim"');
  expect(labelled).toContain('name="faults" value="partition; loss 10 %"');
  expect(labelled).toContain('name="revision" value="01234567-dirty"');
  expect(junit(verdict, 1, undefined, testedOf('3 members, 5 s, sim', undefined))).toBe(junit(verdict, 1));
});

test('stays well formed with hostile text', () => {
  const hostile = '</testcase>]]>"\'&<!--\u0000\u001b\u2028\ud800\ufffe';
  const xml = junit(syntheticRun({ operations: 4, hostile }).input.verdict, 1);
  expect(xmlError(xml)).toBeUndefined();
  expect(xml.match(/<testcase /g)).toHaveLength(8);
});

test('control: the XML check used by these tests detects malformed input', () => {
  expect(xmlError('<a><b></a></b>')).toMatch(/closes something else/);
  expect(xmlError('<a>&</a>')).toMatch(/bare &/);
  expect(xmlError('<a x="1" x="2"/>')).toMatch(/twice/);
  expect(xmlError('<a>\u0001</a>')).toMatch(/forbidden/);
  expect(xmlError('<a>')).toMatch(/not closed/);
  expect(xmlError('<a x="<"/>')).toMatch(/no tag/);
  expect(xmlError('<a x="&amp;"><b/>t</a>')).toBeUndefined();
});

test("repeats a protocol's caveat in the suite's properties and in every case", () => {
  const { verdict } = syntheticRun({ operations: 4 }).input;
  const xml = junit({ ...verdict, caveats: ['a <fork>'] }, 1);
  expect(xmlError(xml)).toBeUndefined();
  expect(xml).toContain('<property name="caveat" value="a &lt;fork&gt;"/>');
  expect(xml.match(/note: a &lt;fork&gt;<\/system-out><\/testcase>/g)).toHaveLength(8);
  expect(xml.match(/<system-out>/g)).toHaveLength(8);
  expect(junit(verdict, 1)).not.toMatch(/caveat|note:/);
});
