// @module-tag slow
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { buildSync } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { GoSource } from '../../../../domain/model/systems/go-source.ts';
import { programPath } from '../../../../harness/host/program-path.ts';
import { cacheDirectory, trimCache } from '../../../sandbox/build-cache.ts';
import { buildService, inBuildDirectory } from './build-service.ts';
import { type Files, GoSandbox, goMod, hasGo, library, mainPrinting, stateOf } from './go-modules.testkit.ts';

const hashOf = (source: GoSource): string => createHash('sha256').update(buildService(source)).digest('hex');
/** The marked texts that were compiled into the program. */
const textsIn = (source: GoSource): string[] =>
  [
    ...new Set(
      Buffer.from(buildService(source))
        .toString('latin1')
        .match(/<<[a-z ]+>>/g),
    ),
  ].sort();
const outputOf = (source: GoSource): string => inBuildDirectory(source, (path) => join(path, 'service.wasm'));

const GLUE = 'package main\n\nimport _ "hearsay.example/hearsay"\n\nfunc init() { println("<<glue>>") }\n';
const PATCH = { 'example.test/dep': { 'dep.go': [['<<published>>"\n', '<<patched>>"\n']] } } as const;
const APP: Files = {
  'app/go.mod': goMod(
    'example.test/app',
    'require example.test/dep v1.0.0',
    'require example.test/near v0.0.0',
    'replace example.test/near => ../near',
  ),
  'app/main.go': mainPrinting('dep.Text, near.Text', 'example.test/dep', 'example.test/near'),
  'near/go.mod': goMod('example.test/near'),
  'near/near.go': 'package near\n\nconst Text = "<<near>>"\n',
};

describe.skipIf(!hasGo)('building a Go service (needs go)', () => {
  let go: GoSandbox;
  const progress: unknown[] = [];
  const app = (name: string): string => {
    const directory = join(go.write(name, APP), 'app');
    go.go(directory, 'mod', 'tidy');
    return directory;
  };

  beforeAll(() => {
    go = new GoSandbox();
    for (const [name, value] of Object.entries(go.env)) vi.stubEnv(name, value);
    vi.spyOn(process.stderr, 'write').mockImplementation((line) => progress.push(line) > 0);
    go.publish('example.test/dep', 'v1.0.0', library('dep', '<<published>>'));
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    go.remove();
  });

  const LAYOUTS: Readonly<Record<string, (directory: string) => void>> = {
    'a module': () => {},
    'a module with vendor/': (directory) => {
      go.go(directory, 'mod', 'vendor');
      // Only the vendored copy is left.
      rmSync(join(directory, '..', 'near'), { recursive: true });
    },
    'a module with vendor/, checked out with CRLF': (directory) => {
      LAYOUTS['a module with vendor/']?.(directory);
      for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
        const path = join(directory, name);
        if (statSync(path).isFile()) writeFileSync(path, readFileSync(path, 'utf8').replaceAll('\n', '\r\n'));
      }
    },
    'a workspace without its sums': (directory) => {
      go.go(join(directory, '..'), 'work', 'init', './app');
      rmSync(join(directory, 'go.sum'));
    },
    'a workspace with vendor/': (directory) => {
      go.go(join(directory, '..'), 'work', 'init', './app', './near');
      go.go(join(directory, '..'), 'work', 'vendor');
    },
  };

  it.each(Object.keys(LAYOUTS))('adds glue, files and patches to %s, and writes to no source', (layout) => {
    const directory = app(layout.replace(/\W+/g, ' '));
    LAYOUTS[layout]?.(directory);
    // `hearsay new` may be run in the package's own directory.
    const glue = join(directory, 'glue.go');
    writeFileSync(glue, GLUE);
    const sources = [join(directory, '..'), join(go.env.GOMODCACHE, 'example.test')];
    const before = sources.map(stateOf);
    const files = { 'added.go': 'package main\n\nfunc init() { println("<<added>>") }\n' };
    const texts = textsIn({ package: directory, glue, files, patches: PATCH });
    expect(texts).toEqual(['<<added>>', '<<glue>>', '<<near>>', '<<patched>>']);
    expect(sources.map(stateOf)).toEqual(before);
  });

  it.each([
    ['glue.go', '//go:build ignore\n\n'],
    ['glue_linux.go', ''],
    ['glue_test.go', ''],
  ])('refuses %s if Go would leave it out', (name, header) => {
    const directory = go.write('left-out', { 'go.mod': goMod('example.test/app'), 'main.go': mainPrinting('1') });
    const glue = join(go.write('left-out-glue', { [name]: header + GLUE }), name);
    expect(() => buildService({ package: directory, glue })).toThrow(/Go leaves go.glue out of the build/);
  });

  it.each(['a module', 'a workspace without its sums'])('builds the same bytes from %s anywhere', (layout) => {
    const here = app(`here-${layout.length}`);
    LAYOUTS[layout]?.(here);
    const there = join(go.root, 'some', 'where', `else-${layout.length}`);
    cpSync(join(here, '..'), there, { recursive: true });
    const first = hashOf({ package: here, patches: PATCH });
    vi.stubEnv('XDG_CACHE_HOME', join(go.root, 'another', 'cache'));
    const second = hashOf({ package: join(there, 'app'), patches: PATCH });
    vi.stubEnv('XDG_CACHE_HOME', go.env.XDG_CACHE_HOME);
    expect(second).toBe(first);
  });

  it('links again only after an edit, and reports progress only the first time', () => {
    const source = { package: app('edited') };
    progress.length = 0;
    expect(textsIn(source)).toEqual(['<<near>>', '<<published>>']);
    const { ino } = statSync(outputOf(source));
    buildService(source);
    expect(statSync(outputOf(source)).ino).toBe(ino);
    go.write('edited/near', library('near', '<<next>>'));
    expect(textsIn(source)).toEqual(['<<next>>', '<<published>>']);
    expect(progress).toEqual([expect.stringMatching(/^building .*first run only.*\n$/)]);
  });

  it('builds a published package with its own replacements, and again without the proxy', () => {
    go.publish('example.test/fork', 'v1.0.0', { ...library('dep', '<<fork>>'), 'go.mod': goMod('example.test/dep') });
    go.publish('example.test/sibling', 'v1.0.0', library('sibling', '<<sibling>>'));
    go.publish('example.test/server', 'v1.2.0', {
      'go.mod': goMod(
        'example.test/server',
        'require example.test/dep v1.0.0',
        'require example.test/sibling v1.0.0',
        'replace example.test/dep => example.test/fork v1.0.0',
        'replace example.test/sibling => ../sibling',
      ),
      'cmd/server/main.go': mainPrinting('dep.Text, sibling.Text', 'example.test/dep', 'example.test/sibling'),
      'cmd/server/tagged.go': '//go:build extra\n\npackage main\n\nfunc init() { println("<<tagged>>") }\n',
    });
    const patches = { 'example.test/dep': { 'more.go': 'package dep\n\nfunc init() { println("<<more>>") }\n' } };
    const source = { package: 'example.test/server/cmd/server@v1.2.0', patches, tags: ['extra'] };
    expect(textsIn(source)).toEqual(['<<fork>>', '<<more>>', '<<sibling>>', '<<tagged>>']);
    vi.stubEnv('GOPROXY', 'off');
    expect(textsIn(source)).toHaveLength(4);
    vi.stubEnv('GOPROXY', go.env.GOPROXY);
  });

  it('builds once for concurrent processes, after a killed build, and not again in worker threads', async () => {
    const source = { package: app('concurrent') };
    const contents = `
      import { createHash } from 'node:crypto';
      import { rmSync } from 'node:fs';
      import { isMainThread, Worker } from 'node:worker_threads';
      import { buildService } from './build-service.ts';
      console.log(createHash('sha256').update(buildService(${JSON.stringify(source)})).digest('hex'));
      if (isMainThread && process.argv[2] === 'worker') {
        rmSync(${JSON.stringify(join(source.package, 'main.go'))});
        new Worker(new URL(import.meta.url));
      }`;
    // Below the package, where the script finds go/.
    const outfile = join(programPath('cli.js'), '..', `.building-${process.pid}.mjs`);
    const stdin = { contents, resolveDir: fileURLToPath(new URL('.', import.meta.url)) };
    buildSync({ stdin, outfile, bundle: true, platform: 'node', format: 'esm', packages: 'external' });
    const run = (...args: string[]) => promisify(execFile)(process.execPath, [outfile, ...args]);
    try {
      // No process has this id.
      writeFileSync(join(outputOf(source), '..', 'lock'), `${2 ** 30} ${hostname()}`);
      const results = await Promise.all([run(), run()]);
      expect(results.map(({ stderr }) => stderr).join('')).toMatch(/^building [^\n]*\n$/);
      const expected = `${hashOf(source)}\n`;
      expect(results.map(({ stdout }) => stdout)).toEqual([expected, expected]);
      expect((await run('worker')).stdout).toBe(expected.repeat(2));
    } finally {
      rmSync(outfile);
    }
  });

  it('evicts the least recently used entries, but none in use, and no source behind a link', () => {
    const [stale, fresh] = [{ package: app('stale'), patches: PATCH }, { package: app('fresh') }];
    const before = stateOf(join(go.root, 'stale'));
    buildService(stale);
    writeFileSync(join(cacheDirectory(), 'not-ours'), 'text');
    for (const name of readdirSync(cacheDirectory())) utimesSync(join(cacheDirectory(), name), 0, 0);
    buildService(fresh);
    expect(readdirSync(cacheDirectory()).length).toBeGreaterThan(3);
    trimCache(0);
    expect(readdirSync(cacheDirectory())).toEqual([expect.stringMatching(/\.build$/), 'not-ours']);
    expect(existsSync(outputOf(fresh))).toBe(true);
    expect(stateOf(join(go.root, 'stale'))).toEqual(before);
    expect(textsIn(stale)).toContain('<<patched>>');
  });
});
