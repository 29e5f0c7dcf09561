/** Variables that are named like secrets get pieces of hearsay's own results as their values. */
// @module-tag slow
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { split } from '../../../util/rng.ts';
import { seedCount } from '../e2e/scenario.testkit.ts';
import { canaryProject, pathOf } from './canaries.testkit.ts';

const SEEDS = Array.from({ length: seedCount(1, 10) }, (_, index) => String(index + 1));
const RUN = 'runs/a/crash/run-1';
const TEST = ['test', '--out', 'runs/a', '--json'];
const FIXED = '10,100 5000ms sha256 n1 valid invalid alive swim 1000 exitCode kill-1 </div> "type":"ok" hearsay_tested';

type Project = ReturnType<typeof canaryProject>;

function writeSuite({ write }: Project, seed: string, options: object): void {
  const common = { cluster: 'sim', members: 4, time: '8s', runs: 1, seed: `Seed-${seed}` };
  write('hearsay.yaml', JSON.stringify({ ...common, scenarios: { crash: { kill: 'one' } }, ...options }));
}

/** Returns the texts by name, without the date of the run. */
function filesOf({ list, read }: Project): Map<string, string> {
  const names = list('runs/a').filter((name) => name.includes('.'));
  return new Map(names.sort().map((name) => [name, read(`runs/a/${name}`).replace(/\d{4}-\d\d-\d\d[T ][\d:.]+/g, '')]));
}

/** Takes from each file keys and values, numbers, tags, and pieces that begin and end anywhere. */
function variablesFrom(files: Map<string, string>, seed: string): Record<string, string> {
  const random = split(seed, 'variables');
  const values = [...files.values()].flatMap((text) => {
    const tokens = [/(?<=")[^"\n]{4,64}(?="[:,\]}])/g, /\d[\d.,e-]{3,20}/g, /<[^<>]{2,40}>/g].flatMap((pattern) => {
      const distinct = [...new Set(text.match(pattern))];
      return random.sample(distinct, Math.min(2, distinct.length));
    });
    const start = random.int(text.length + 1);
    return [...tokens, text.slice(start, start + 4 + random.int(20))];
  });
  return Object.fromEntries([...FIXED.split(' '), ...values].map((value, at) => [`TOKEN_${at}`, value]));
}

/** Runs the suite without the variables, and then with them. */
async function runTwice(project: Project, seed: string) {
  const control = await project.hearsay(TEST);
  const before = filesOf(project);
  renameSync(join(project.dir, 'runs/a'), join(project.dir, 'runs/control'));
  const variables = variablesFrom(before, seed);
  const result = await project.hearsay(TEST, variables);
  expect(control.code, control.output).toBeLessThan(64);
  expect(result.code, result.output).toBe(control.code);
  return { before, after: filesOf(project), variables, control, result };
}

async function expectReplay({ hearsay, read }: Project, variables: Record<string, string>, flags: readonly string[]) {
  const { exitCode, historyHash } = JSON.parse(read(`${RUN}/verdict.json`));
  for (const args of [
    ['check', RUN],
    ['nemesis', '--cluster', 'sim', '--plan', `${RUN}/plan.json`, '--slo', `${RUN}/slo.yaml`, ...flags],
  ]) {
    const { code, output, stdout } = await hearsay([...args, '--json'], variables);
    expect(code, output).toBe(exitCode);
    expect(JSON.parse(stdout).historyHash).toBe(historyHash);
  }
}

test.for(SEEDS)('results without foreign text do not change (seed %s)', async (seed, context) => {
  const project = canaryProject(context);
  writeSuite(project, seed, { protocol: 'swim,push,anti-entropy', slo: { 'detection_ms.max': '< 5000ms' } });
  const { before, after, variables, control, result } = await runTwice(project, seed);
  expect([...before.keys()].filter((name) => before.get(name) !== after.get(name))).toEqual([]);
  expect(result.stdout).toBe(control.stdout);
  expect((await project.hearsay(['test', '--combine', 'runs/a'], variables)).code).toBe(control.code);
  await expectReplay(project, {}, []);
});

test.for(SEEDS)('results with canaries parse and replay, and leak nothing (seed %s)', async (seed, context) => {
  const project = canaryProject(context);
  const protocol = pathOf('protocol.mjs');
  const set = Object.fromEntries(Object.entries(project.settings).map(([key, value]) => [`beat.${key}`, value]));
  writeSuite(project, seed, { protocol, set, slo: { 'operation_ms.max': '< 5000ms' } });
  const { before, after, variables } = await runTwice(project, seed);
  const tagsOf = (text = '') => text.match(/<\/?(?!wbr)\w+/g)?.join();
  for (const [name, text] of after) {
    if (name.endsWith('.json')) JSON.parse(text);
    if (name.endsWith('.jsonl')) for (const line of text.trim().split('\n')) JSON.parse(line);
    if (name.endsWith('.yaml')) parse(text);
    if (/\.(html|xml)$/.test(name)) expect(tagsOf(text) === tagsOf(before.get(name)), name).toBe(true);
    if (/\.(csv|prom|hlog)$/.test(name)) expect(text, name).toBe(before.get(name));
  }
  await expectReplay(project, { ...variables, HEARSAY_PROTOCOLS: protocol }, project.set);
  expect(project.leaks()).toEqual([]);
});
