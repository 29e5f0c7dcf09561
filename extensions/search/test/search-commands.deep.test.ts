/** End-to-end tests of the search commands: real worker threads, output files and usage errors. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { exitCodeOf } from '../../../harness/cli/commands/replay.ts';
import { errorLine, lastLine, maskPaths } from '../../../harness/cli/wording.testkit.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { type ExploreFile, exploreFile } from '../explore-file.ts';
import { emptyTally } from '../tally.ts';

const work = mkdtempSync(join(tmpdir(), 'hearsay-search-'));
afterAll(() => rmSync(work, { recursive: true, force: true }));

/** Violates consensus-safety: two members each decide their own value, unless one hears from the other first. */
const CORPUS_PLAN = fileURLToPath(new URL('../../../corpus/textbook-consensus.json', import.meta.url));
/** Violates broadcast-safety on any cluster, however slow: a value that is broadcast twice is delivered only once. */
const CERTAIN_PLAN = fileURLToPath(new URL('../../../corpus/textbook-broadcast.json', import.meta.url));

const SMALL = ['--time', '10s', '--members', '4-5', '--seed', 'cli', '--parallel', '2'];
const read = (...path: string[]): string => readFileSync(join(work, ...path), 'utf8');

describe('explore, shrink, replay', () => {
  it('finds a violation in a textbook protocol, shrinks it and replays it', async () => {
    const out = join(work, 'found');
    const found = await callCli(
      'explore',
      '--protocol',
      'textbook/anti-entropy',
      '--runs',
      '20',
      ...SMALL,
      '--out',
      out,
    );
    expect(found).toMatchObject({ code: 1 });
    expect(found.stdout).toMatch(/^✗ \S+ \(textbook\/anti-entropy\): violated/m);
    const file = JSON.parse(read('found', 'explore.json')) as ExploreFile;
    const [group] = file.tally.groups;
    const plan = join(out, `${group?.property}-1.plan.json`);
    expect(JSON.parse(readFileSync(plan, 'utf8'))).toEqual(group?.plan);

    const property = group?.property ?? '';
    const shrunk = await callCli('shrink', plan, '--property', property, '--out', join(work, 'shrunk'), '--json');
    expect(shrunk.code).toBe(0);
    const small = JSON.parse(read('shrunk', 'plan.json')) as Plan;
    expect(JSON.parse(shrunk.stdout)).toMatchObject({ property, minimal: true, plan: small });
    expect(small.faults.length).toBeLessThanOrEqual(3);
    expect(small.operations.length).toBeLessThanOrEqual(5);
    expect(shrunk.stderr).toContain(` -- replay ${join(work, 'shrunk', 'plan.json')}`);
    const report = read('shrunk', 'report.html');
    expect(report).toContain(`violated: ${property}`);
    expect(report).toContain('<a href="#space-time">');
    // The result is a regular stored run.
    const checked = await callCli('check', join(work, 'shrunk'), '--json');
    expect(JSON.parse(checked.stdout)).toMatchObject({ verdict: 'invalid', cluster: 'sim' });

    // A run directory is accepted in place of a plan, and shrinking is idempotent.
    const again = await callCli('shrink', join(work, 'shrunk'), '--property', property, '--out', join(work, 'again'));
    expect(again.code).toBe(0);
    expect(read('again', 'plan.json')).toBe(read('shrunk', 'plan.json'));

    const replay = await callCli(
      'replay',
      join(work, 'shrunk'),
      '--cluster',
      'sim',
      '--runs',
      '2',
      '--property',
      property,
    );
    expect(replay.code).toBe(1);
    expect(replay.stdout).toMatch(new RegExp(`^invalid: ${property} violated in 2 of 2 runs on sim`, 'm'));
    const other = await callCli('replay', join(work, 'shrunk'), '--cluster', 'sim', '--property', 'no-crash', '--json');
    expect(other.code).toBe(0);
    expect(JSON.parse(other.stdout)).toMatchObject({ runs: 1, reproduced: 0, broken: { [property]: 1 } });
  });

  it('finds nothing in a correct protocol; results do not depend on shards or threads', {
    tags: ['slow'],
  }, async () => {
    const search = ['explore', '--protocol', 'rumor', '--runs', '30', '--keep-going', ...SMALL];
    const unsharded = await callCli(...search, '--json');
    expect(unsharded.code).toBe(0);
    const inOneThread = [...search.slice(0, -1), '1'];
    const single = await callCli(...inOneThread, '--json');
    const tallyOf = (text: string) => (JSON.parse(text) as ExploreFile).tally;
    expect(tallyOf(single.stdout)).toEqual(tallyOf(unsharded.stdout));
    for (const shard of ['1/2', '2/2']) {
      const part = await callCli(...inOneThread, '--shard', shard, '--out', join(work, shard.replace('/', 'of')));
      expect(part.code).toBe(0);
    }
    const firstShard = join(work, '1of2', 'explore.json');
    const merged = await callCli('merge', firstShard, join(work, '2of2'), '--json');
    expect(merged.code).toBe(0);
    const { tally, complete } = JSON.parse(merged.stdout) as ExploreFile;
    expect(complete).toBe(true);
    expect(tally).toMatchObject({ tried: tallyOf(unsharded.stdout).tried, valid: tallyOf(unsharded.stdout).valid });
    expect((await callCli('merge', firstShard, firstShard)).stderr).toContain('contains the same shard');
  });
});

describe('a corpus file', () => {
  const path = join(import.meta.dirname, '../../../corpus/textbook-swim.json');
  const entry = JSON.parse(readFileSync(path, 'utf8')) as { property: string; plan: Plan };

  it('is accepted as a plan and supplies the property', async () => {
    const replay = await callCli('replay', path, '--cluster', 'sim');
    expect(replay).toMatchObject({ code: 1 });
    expect(lastLine(replay.stdout)).toMatchInlineSnapshot(
      `"invalid: convergence violated in 1 of 1 run on sim; exit code 1"`,
    );
    const out = join(work, 'of-corpus');
    expect(await callCli('nemesis', '--plan', path, '--plan-only', '--out', out)).toMatchObject({ code: 0 });
    expect(JSON.parse(read('of-corpus', 'plan.json'))).toEqual(entry.plan);
    // Control: the property comes from the file, and is not simply the first one violated.
    const other = join(work, 'other.json');
    writeFileSync(other, JSON.stringify({ ...entry, property: 'no-crash' }));
    expect(await callCli('replay', other, '--cluster', 'sim')).toMatchObject({ code: 0 });
    expect(errorLine((await callCli('shrink', other)).stderr)).toMatchInlineSnapshot(
      `"hearsay: the plan does not violate no-crash in the simulator; it violates convergence, refutation (given: <path>); repeat it on the cluster where it failed: npm run hearsay -- replay PLAN --cluster local"`,
    );
  });

  it('is rejected if its plan or property is invalid', async () => {
    const bad = join(work, 'bad.json');
    writeFileSync(bad, JSON.stringify({ ...entry, plan: { ...entry.plan, format: 'odd' } }));
    expect(errorLine((await callCli('replay', bad)).stderr)).toMatchInlineSnapshot(
      `"hearsay: <tmp>/bad.json is not a plan: its format is not hearsay-plan (given: {"format":"odd","version":1,"seed":"hunt-0","members":[{"name":"n1","startAtM...); write a plan with --plan-only and start from that"`,
    );
    writeFileSync(bad, JSON.stringify({ ...entry, property: 'odd' }));
    expect(errorLine((await callCli('replay', bad)).stderr)).toMatchInlineSnapshot(
      `"hearsay: unknown property in <tmp>/bad.json (given: odd); use one of convergence, readiness, lost-writes, phantom-values, stale-reads, version-order, linearizability, answers, log, isolation, availability, answered, total-order, delivery, coverage, detection, ghosts, graceful-leave, failover, needless-failover, service, final-availability, join-before-serving, survival, accuracy, refutation, reinstatement, membership-legality, cluster-isolation, broadcast-safety, mass-conservation, estimate, consensus-safety, consensus-termination, api-calls, api-data, assertions, no-crash, responsiveness, return-to-idle, preload, steps, checkpoints, fault-effect"`,
    );
  });
});

describe('usage errors print one line', () => {
  const CALLS: readonly (readonly [readonly string[], readonly string[]])[] = [
    [['explore', '--protocol', 'nonsense'], ['--protocol']],
    [
      ['explore', '--shard', '3/2'],
      ['--shard', 'I/N'],
    ],
    [['explore', '--members', '9-4'], ['--members']],
    [['explore', '--runs', '0'], ['--runs']],
    [['explore', '--profile', 'odd'], ['--profile']],
    [
      ['explore', '--shard', '1/2'],
      ['--shard', '--seed'],
    ],
    [
      ['explore', '--shard', '3/3', '--seed', 'x', '--runs', '2'],
      ['--shard', '2'],
    ],
    [['merge', '/nonexistent.json'], []],
    [['merge'], []],
    [['shrink', '/nonexistent.json', '--property', 'odd'], ['--property']],
    [['shrink', '/nonexistent.json'], []],
    [['replay', '/nonexistent.json'], []],
  ];

  // vitest shortens long values in a title, so two calls could share a snapshot's name.
  it.each(CALLS.map(([call, message]) => [call.join(' '), call, message] as const))('%s', async (_, call, message) => {
    const { code, stdout, stderr } = await callCli(...call);
    expect(code).toBe(64);
    expect(stdout).toBe('');
    for (const name of message) expect(stderr).toContain(name);
    expect(errorLine(stderr)).toMatchSnapshot();
    expect(stderr.trim().split('\n')).toHaveLength(1);
  });

  const writeFixture = (name: string, text: string): string => {
    const path = join(work, name);
    writeFileSync(path, text);
    return path;
  };
  const GOOD: ExploreFile = exploreFile({
    hearsay: '0',
    seed: 'x',
    seeds: 4,
    all: true,
    complete: true,
    elapsedMs: 1,
    tally: emptyTally(),
    space: { protocols: ['swim'], nodes: [4, 4], timeMs: [1000, 1000], settings: 'quick' },
    shards: [{ index: 1, of: 2 }],
  });
  const plan = planOf('spoilt', {}, { protocols: ['swim'] });
  const names = { seed: 'x', property: '../escaped', channel: null, shape: '', summary: '' };
  const group = { trial: 0, ...names, count: 1, plan };
  const CORRUPT_FILES: readonly (readonly [string, string, readonly string[]])[] = [
    ['empty', '', []],
    ['cut off', JSON.stringify(GOOD).slice(0, 200), ['JSON']],
    ['of something else', '{}', []],
    ['of another version', JSON.stringify({ ...GOOD, version: 9 }), ['version']],
    ['without a part', JSON.stringify({ ...GOOD, tally: undefined }), ['tally']],
    ['of a shard that cannot be', JSON.stringify({ ...GOOD, shards: [{ index: 3, of: 2 }] }), ['shards']],
    [
      'that would write elsewhere',
      JSON.stringify({ ...GOOD, tally: { ...emptyTally(), groups: [group] } }),
      ['tally.groups.0.property'],
    ],
  ];

  it.each(CORRUPT_FILES)('merge rejects a file: %s', async (_, text, message) => {
    const merged = join(work, 'sum');
    const { code, stdout, stderr } = await callCli('merge', writeFixture('explore.json', text), '--out', merged);
    expect({ code, stdout }).toEqual({ code: 64, stdout: '' });
    for (const name of message) expect(stderr).toContain(name);
    expect(errorLine(stderr)).toMatchSnapshot();
    expect(stderr.trim().split('\n')).toHaveLength(1);
    expect(existsSync(merged)).toBe(false);
  });

  it.each(['explore', 'merge', 'shrink', 'replay'])('%s rejects a non-empty output directory', async (command) => {
    const occupiedDir = join(work, 'held');
    mkdirSync(occupiedDir, { recursive: true });
    writeFileSync(join(occupiedDir, 'mine'), 'text');
    const corpusEntry = JSON.parse(readFileSync(CORPUS_PLAN, 'utf8')) as { plan: Plan };
    const given: Readonly<Record<string, readonly string[]>> = {
      explore: ['--runs', '1', '--protocol', 'swim'],
      merge: [writeFixture('good.json', JSON.stringify(GOOD))],
      shrink: [writeFixture('broken.plan.json', JSON.stringify(corpusEntry.plan))],
      replay: [writeFixture('broken.plan.json', JSON.stringify(corpusEntry.plan)), '--cluster', 'sim'],
    };
    const { code, stderr } = await callCli(command, ...(given[command] ?? []), '--out', occupiedDir);
    expect(code).toBe(64);
    expect(errorLine(stderr)).toMatchSnapshot();
    expect(stderr.trim().split('\n')).toHaveLength(1);
    expect(readdirSync(occupiedDir)).toEqual(['mine']);
  });

  it('shrink rejects a plan that violates nothing, and writes nothing', async () => {
    const out = join(work, 'sound');
    const planned = await callCli(
      'nemesis',
      '--plan-only',
      '--protocol',
      'swim',
      '--members',
      '3',
      '--time',
      '3s',
      '--out',
      out,
    );
    expect(planned.code).toBe(0);
    const { code, stderr } = await callCli('shrink', out, '--out', join(work, 'none'));
    expect(code).toBe(64);
    expect(errorLine(stderr)).toMatchInlineSnapshot(
      `"hearsay: the plan does not violate any property in the simulator (given: <path>); repeat it on the cluster where it failed: npm run hearsay -- replay PLAN --cluster local"`,
    );
    expect(existsSync(join(work, 'none'))).toBe(false);
    expect(errorLine((await callCli('replay', out, '--property', 'odd')).stderr)).toMatchInlineSnapshot(
      `"hearsay: unknown --property (given: odd); use one of convergence, readiness, lost-writes, phantom-values, stale-reads, version-order, linearizability, answers, log, isolation, availability, answered, total-order, delivery, coverage, detection, ghosts, graceful-leave, failover, needless-failover, service, final-availability, join-before-serving, survival, accuracy, refutation, reinstatement, membership-legality, cluster-isolation, broadcast-safety, mass-conservation, estimate, consensus-safety, consensus-termination, api-calls, api-data, assertions, no-crash, responsiveness, return-to-idle, preload, steps, checkpoints, fault-effect"`,
    );
  });
});

it('replays a violation on real processes and stores each run with its report', { tags: ['slow'] }, async () => {
  const { plan } = JSON.parse(readFileSync(CERTAIN_PLAN, 'utf8')) as { plan: Plan };
  const path = join(work, 'textbook.plan.json');
  writeFileSync(path, JSON.stringify(plan));
  const out = join(work, 'kept');
  const replay = ['replay', path, '--cluster', 'local', '--runs', '1'];
  const { code, stdout } = await callCli(...replay, '--property', 'broadcast-safety', '--out', out);
  expect(code).toBe(1);
  expect(stdout).toMatch(/\b1 of 1: .*broadcast-safety; Validity: /);
  expect(stdout).toMatch(/^invalid: broadcast-safety violated in 1 of 1 run on local;/m);
  expect(stdout).toContain(`report: ${join(out, 'run-1', 'report.html')}`);
  expect(read('kept', 'run-1', 'report.html')).toContain('broadcast-safety');
  expect((await callCli('check', join(out, 'run-1'))).code).toBe(1);
  // A property that no protocol in the plan claims is reported as not checked.
  const other = await callCli('replay', path, '--cluster', 'sim', '--property', 'detection');
  expect(other.code).toBe(0);
  expect(maskPaths(other.stdout)).toMatchInlineSnapshot(`
    "run 1 of 1: not checked (violated instead: broadcast-safety): no protocol of the plan claims
      detection
    valid: detection not violated in 1 run on sim, 1 not checked; exit code 0"
  `);
});

it('the exit code of replay ranks reproduced over unknown over valid', () => {
  const counts = { runs: 3, reproduced: 0, unknown: 0, notJudged: 0, interrupted: false, broken: {} };
  expect(exitCodeOf(counts)).toBe(0);
  expect(exitCodeOf({ ...counts, unknown: 1 })).toBe(2);
  expect(exitCodeOf({ ...counts, unknown: 1, reproduced: 1 })).toBe(1);
  expect(exitCodeOf({ ...counts, interrupted: true })).toBe(130);
});
