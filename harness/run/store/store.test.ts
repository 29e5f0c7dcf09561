import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { COUNTERS_FORMAT, COUNTERS_VERSION } from '../../../domain/model/recorded/counters.ts';
import { type RunVerdict, VERDICT_FORMAT, VERDICT_VERSION } from '../../../domain/model/verdict.ts';
import { userErrorMessage } from '../../../util/user-error.testkit.ts';
import { createDirectory } from '../../host/directories.ts';
import { smallPlan } from '../fakes.testkit.ts';
import { histogramLog } from './histogram-log.ts';
import { RunStore, writeAllAtomically, writeAtomically, writeAttachments, writeResults } from './store.ts';

const plan = smallPlan();
const line: HistoryLine = { type: 'phase', time: 0, phase: 'load' };
const lineText = `${JSON.stringify(line)}\n`;

let root: string;
/** Does not exist at first, and neither does its parent. */
let directory: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'hearsay-store-'));
  directory = join(root, 'runs', 'one');
});
afterEach(() => rmSync(root, { recursive: true }));

const contents = (path: string): Record<string, string> =>
  Object.fromEntries(readdirSync(path).map((name) => [name, readFileSync(join(path, name), 'utf8')]));
const refusal = (path: string): string =>
  userErrorMessage(() => new RunStore(path, plan)).replace(/ \(given: .*\)/, '');

describe("a run's directory", () => {
  it.each([undefined, 'slos'])('is created with the plan, an empty history and the SLO file, if any: %s', (sloText) => {
    const store = new RunStore(directory, plan, sloText);
    store.close();
    const { 'plan.json': planJson = '', ...others } = contents(store.directory);
    expect([JSON.parse(planJson), others]).toEqual([
      plan,
      { 'history.jsonl': '', ...(sloText && { 'slo.yaml': sloText }) },
    ]);
    expect(() => store.record(line)).toThrow('is closed');
  });

  it('gets the lines of the history on a flush and at the end', () => {
    const store = new RunStore(root, plan);
    store.record(line);
    store.flush();
    store.record(line);
    expect(contents(root)['history.jsonl']).toBe(lineText);
    expect(store.endHistory()).toBe(createHash('sha256').update(lineText.repeat(2)).digest('hex'));
    expect(contents(root)['history.jsonl']).toBe(lineText.repeat(2));
  });

  it('loses only the files of the run when that is discarded', () => {
    const store = new RunStore(directory, plan, 'slos');
    mkdirSync(join(directory, 'members'));
    for (const name of ['members/n1.log', 'notes.txt']) writeFileSync(join(directory, name), 'text');
    store.discard();
    expect(readdirSync(directory)).toEqual(['notes.txt']);
    expect(() => store.record(line)).toThrow('is closed');
  });

  it("must be empty if it is not hearsay's", () => {
    writeFileSync(join(root, 'notes.txt'), 'text');
    expect(refusal(root)).toBe('the run directory is not empty; choose a new or empty one with --out');
    expect(contents(root)).toEqual({ 'notes.txt': 'text' });
  });

  it('may have other files if it is reserved, but no other run', () => {
    createDirectory(directory);
    writeFileSync(join(directory, 'notes.txt'), 'text');
    new RunStore(directory, plan).close();
    expect(readdirSync(directory).sort()).toEqual(['history.jsonl', 'notes.txt', 'plan.json']);
    expect(refusal(directory)).toBe('the run directory is not empty; choose a new or empty one with --out');
  });

  it.each([
    ['file', 'is a file'],
    ['file/run', 'is not writable (ENOTDIR)'],
  ])('cannot be at %s', (path, problem) => {
    writeFileSync(join(root, 'file'), '');
    expect(refusal(join(root, path))).toBe(`the run directory ${problem}; choose a writable directory with --out`);
  });

  it('never has its history overwritten', () => {
    createDirectory(directory);
    writeFileSync(join(directory, 'history.jsonl'), 'old');
    expect(refusal(directory)).toContain('is not writable (EEXIST)');
    expect(contents(directory)['history.jsonl']).toBe('old');
  });
});

it('only the attachments that a run has are written', () => {
  const counters = { format: COUNTERS_FORMAT, version: COUNTERS_VERSION, members: [] } as const;
  writeAttachments(root, { messages: { messages: [] } });
  expect(contents(root)).toEqual({ 'messages.json': '{\n "messages": []\n}\n' });
  writeAttachments(root, { counters });
  const written = Object.entries(contents(root)).map(([name, text]) => [name, JSON.parse(text)]);
  expect(Object.fromEntries(written)).toEqual({ 'counters.json': counters, 'messages.json': { messages: [] } });
});

it.each([undefined, 'play'])('each result has its file, with the playback page %s', (play) => {
  const verdict: RunVerdict = {
    format: VERDICT_FORMAT,
    version: VERDICT_VERSION,
    hearsay: '1.2.3',
    verdict: 'valid',
    exitCode: 0,
    seed: 's',
    cluster: 'sim',
    runDir: null,
    historyHash: 'abc',
    properties: [],
    slos: [],
    metrics: {},
  };
  writeResults(root, plan, {
    verdict,
    html: 'html',
    json: 'json',
    junit: 'junit',
    markdown: 'markdown',
    openMetrics: 'metrics',
    play,
  });
  const { 'verdict.json': verdictJson = '', ...others } = contents(root);
  expect(JSON.parse(verdictJson)).toEqual(verdict);
  expect(others).toEqual({
    'report.html': 'html',
    'report.json': 'json',
    'junit.xml': 'junit',
    'summary.md': 'markdown',
    'metrics.prom': 'metrics',
    'histograms.hlog': histogramLog({}, 1000),
    ...(play && { 'play.html': play }),
  });
});

it('a failed atomic write replaces no file and leaves no temporary one', () => {
  writeAtomically(join(root, 'a'), 'old');
  expect(() => writeAllAtomically(root, { a: 'new', 'missing/b': 'new' })).toThrow('ENOENT');
  expect(contents(root)).toEqual({ a: 'old' });
});
