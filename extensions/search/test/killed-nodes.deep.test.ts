/** Random plans with kills and permanent partitions: correct Maelstrom programs pass, and seeded bugs are found. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { createSimNode } from '../../maelstrom/sim-node.ts';
import { loadProgram, readProgram } from '../../sandbox/load-program.ts';
import { runBatch } from '../batch.ts';
import { DEFAULT_SPACE } from '../generate/generate-trial.ts';
import type { SearchTally } from '../tally.ts';

const BROADCAST = fileURLToPath(new URL('../../../examples/nodes/broadcast-go', import.meta.url));
const SCRIPT = fileURLToPath(new URL('../../../examples/nodes/broadcast.mjs', import.meta.url));
const MULTI_WORKLOAD = fileURLToPath(new URL('../../../harness/test/e2e/go-node', import.meta.url));
/** A search generates kills for a program only if they are listed explicitly. */
const WITH_KILLS = ['kill', 'churn', 'pause', 'partition', 'loss', 'delay', 'duplicate', 'reorder', 'clock-skew'];
const SEEDS = seedCount(4, 12);
const hasGo = spawnSync('go', ['version']).status === 0;
const root = mkdtempSync(join(tmpdir(), 'hearsay-killed-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Copies a Go program, replaces `from` with `to` in its source, and returns the copy's directory. */
function patchedCopy(program: string, name: string, from: string, to: string): string {
  const dir = join(root, name);
  cpSync(program, dir, { recursive: true });
  const source = readFileSync(join(dir, 'main.go'), 'utf8');
  expect(source).toContain(from);
  writeFileSync(join(dir, 'main.go'), source.replace(from, to));
  return dir;
}

const loadNode = (path: string): AnyProtocol => createSimNode(loadProgram(readProgram(path), path));

/** Builds a program on first use and caches it, since several searches share it. */
function once(build: () => AnyProtocol): () => AnyProtocol {
  let built: AnyProtocol | undefined;
  return () => {
    built ??= build();
    return built;
  };
}

/** Like `hearsay explore --program`, but without worker threads, which would compile everything again. */
function search(program: AnyProtocol, workload: string, faults: readonly string[], first = false): SearchTally {
  const protocols = new Map([[program.name, program]]);
  const space = {
    ...DEFAULT_SPACE,
    settings: 'quick',
    protocols: [program.name],
    program: { workload, faults },
  } as const;
  const trials = Array.from({ length: SEEDS }, (_, trial) => trial);
  const catalog = { ...PLAN_CATALOG, protocols: [program] };
  const deps = { ...ANALYZER_DEPENDENCIES, protocols };
  return runBatch({ space, seed: 'kills', trials, first }, { catalog, nemeses: NEMESES, deps });
}

describe.skipIf(!hasGo)('random plans (needs go)', () => {
  const multiWorkload = once(() => loadNode(MULTI_WORKLOAD));
  const counter = once(() =>
    loadNode(patchedCopy(MULTI_WORKLOAD, 'counter', 'const counts = false', 'const counts = true')),
  );

  it.each([
    ['broadcast', () => loadNode(BROADCAST)],
    ['g-set', multiWorkload],
    ['g-counter', counter],
    ['pn-counter', counter],
    ['unique-ids', multiWorkload],
    ['echo', multiWorkload],
    ['lin-kv', multiWorkload],
  ])('%s: a correct program passes', (workload, program) => {
    const tally = search(program(), workload, WITH_KILLS);
    expect(tally.groups).toEqual([]);
    expect(tally.valid).toBeGreaterThan(0);
    expect(tally.coverage.kinds.kill).toBeGreaterThan(0);
  });

  it('broadcast in JavaScript: a correct program passes', () => {
    expect(search(loadNode(SCRIPT), 'broadcast', WITH_KILLS)).toMatchObject({ invalid: 0, groups: [] });
  });

  it('find ids that are reissued after a restart', () => {
    const reusesIds = patchedCopy(MULTI_WORKLOAD, 'again', 'boot = rand.Int63()', 'boot = 7 + 0*rand.Int63()');
    const found = search(loadNode(reusesIds), 'unique-ids', ['kill']).groups;
    expect(found.map(({ property }) => property)).toEqual(['answers']);
  });

  it('find values that a restarted node never recovers', () => {
    const forgetful = patchedCopy(BROADCAST, 'forgetful', 'unheard[neighbour] = true', '');
    const found = search(loadNode(forgetful), 'broadcast', ['kill'], true).groups;
    expect(found.map(({ property }) => property)).toContain('lost-writes');
  });
});
