// @module-tag slow
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { GoSource } from '../../../../domain/model/systems/go-source.ts';
import { buildService, latestBuild } from './build-service.ts';
import { type Files, GoSandbox, goMod, hasGo, library, mainPrinting, stateOf } from './go-modules.testkit.ts';
import { buildNameOf, otherSource } from './other-source.ts';

const LIB = 'example.test/lib';
const libReturning = (expression: string, imports = ''): Files => ({
  'go.mod': goMod(LIB),
  'lib.go': `package lib\n${imports}\nfunc Text() string { return ${expression} }\n`,
});
const PINNED = {
  ...libReturning('"<<pinned>>"'),
  'new.go': 'package lib\n\nconst New = "<<new>>"\n',
  'sub/sub.go': 'package sub\n\nconst Text = "<<sub>>"\n',
};
const optional = (expression: string, path: string): string =>
  mainPrinting(expression, path).replace('main()', 'init()');

describe.skipIf(!hasGo)('another build of a Go program (needs go)', () => {
  let go: GoSandbox;
  let declared: GoSource;

  function build(given: string, base = declared) {
    const source = otherSource(base, given, '--binary');
    const texts = Buffer.from(buildService(source))
      .toString('latin1')
      .match(/(?<=<<)[a-z]+(?=>>)/g);
    return { ...latestBuild(source), texts: [...new Set(texts)].sort() };
  }

  beforeAll(() => {
    go = new GoSandbox();
    for (const [name, value] of Object.entries(go.env)) vi.stubEnv(name, value);
    vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    go.publish(LIB, 'v0.1.0', { 'lib.go': 'package lib\n' });
    go.publish(LIB, 'v1.0.0', libReturning('"<<old>>"'));
    go.publish(LIB, 'v1.1.0', PINNED);
    go.publish('example.test/fork', 'v1.5.0', { ...PINNED, ...libReturning('"<<fork>>"') });
    go.publish('example.test/dep', 'v1.0.0', {
      ...library('dep', '<<dep>>'),
      'gone/gone.go': 'package gone\n\nconst Text = "<<dep>>"\n',
    });
    const directory = go.write('glue', {
      'go.mod': goMod('example.test/glue', `require ${LIB} v1.1.0`),
      'main.go': mainPrinting('lib.Text()', LIB),
      'optional_new.go': optional('lib.New', LIB),
      'optional_sub.go': optional('sub.Text', `${LIB}/sub`),
      'optional_kept.go': optional('"<<kept>>", lib.Text()', LIB),
    });
    go.go(directory, 'mod', 'tidy');
    declared = { package: directory, module: LIB };
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    go.remove();
  });

  it('takes an older version, without the optional glue that it lacks', () => {
    expect(build('v1.0.0')).toMatchObject({
      texts: ['kept', 'old'],
      module: { path: LIB, version: 'v1.0.0', leftOut: ['optional_new.go', 'optional_sub.go'] },
    });
  });

  it.each([
    ['a name', 'dep.Text', 'example.test/dep'],
    ['a package', 'gone.Text', 'example.test/dep/gone'],
  ])('downgrades a dependency whose selected version lacks %s', (name, expression, path) => {
    go.publish('example.test/dep', 'v1.1.0', { 'go.mod': goMod('example.test/dep'), 'dep.go': 'package dep\n' });
    const glue = go.write('newer', {
      'go.mod': goMod('example.test/glue', `require ${LIB} v1.1.0`, 'require example.test/dep v1.1.0'),
      'main.go': mainPrinting('lib.Text()', LIB),
    });
    const files = {
      ...libReturning(expression, `import "${path}"`),
      'go.mod': goMod(LIB, 'require example.test/dep v1.0.0'),
    };
    expect(build(go.write(name, files), { package: glue })).toMatchObject({
      texts: ['dep'],
      covered: expect.arrayContaining([expect.objectContaining({ package: LIB })]),
    });
  });

  it('takes a fork', () => {
    const { texts, module } = build('example.test/fork@v1.5.0');
    expect(texts).toEqual(['fork', 'kept', 'new', 'sub']);
    expect(module).toEqual({ path: 'example.test/fork', version: 'v1.5.0' });
  });

  it('takes a checkout with a new dependency, and writes to no source', () => {
    const directory = go.write('a checkout', {
      ...PINNED,
      ...libReturning('dep.Text', 'import "example.test/dep"'),
      'go.mod': goMod(LIB, 'require example.test/dep v1.0.0'),
    });
    const before = [directory, declared.package].map(stateOf);
    expect(build(directory)).toMatchObject({ texts: ['dep', 'kept', 'new', 'sub'], module: { path: LIB, directory } });
    expect([directory, declared.package].map(stateOf)).toEqual(before);
  });

  it('builds the same bytes from an unchanged checkout as from the declared version', () => {
    expect(latestBuild(declared).module).toEqual({ path: LIB, version: 'v1.1.0' });
    expect(build(go.write('unchanged', PINNED)).digest).toBe(latestBuild(declared).digest);
  });

  it.each([
    ['example.test/server/cmd/server', '.', 'example.test/server', 'cmd/server'],
    ['example.test/repo/server/v3', 'server', 'example.test/repo/server/v3', 'server'],
  ])('finds %s from the root of its checkout', (importPath, root, module, main) => {
    const checkout = go.write(module, { [`${root}/go.mod`]: goMod(module), [`${main}/main.go`]: mainPrinting('1') });
    for (const given of [checkout, join(checkout, main)])
      expect(otherSource({ package: `${importPath}@v3.0.0` }, given, '--binary')).toEqual({
        package: join(checkout, main),
      });
  });

  it('compiles the declared glue, and not its copy in another checkout of the main module', () => {
    const checkout = (name: string): string =>
      go.write(name, {
        'go.mod': goMod('example.test/app'),
        'main.go': mainPrinting(`"<<${name}>>"`),
        'glue.go': `package main\n\nfunc init() { println("<<glue${name}>>") }\n`,
      });
    const own = checkout('own');
    expect(build(checkout('other'), { package: own, glue: join(own, 'glue.go') }).texts).toEqual(['glueown', 'other']);
  });

  it('takes a bare version as one of the module that is already replaced', () => {
    const replaced = otherSource(declared, go.write('dep', library('dep', '')), '--binary');
    expect(buildNameOf(otherSource(replaced, 'v1.0.0', '--against'))).toBe('example.test/dep@v1.0.0');
  });

  it.each<[string | Files, RegExp]>([
    ['example.test/dep@v1.0.0', /does not depend on the module example.test\/dep/],
    ['v0.1.0', /main.go:5:\d+: undefined: lib.Text.*lib@v0.1.0/],
    ['v1.9.0', /no version v1.9.0/],
    ['./missing', /--binary.*\.\/missing/],
    [{ ...PINNED, ...libReturning('typo') }, /package example.test\/lib: lib.go:3:29: undefined: typo/],
  ])('refuses what cannot be built (%#)', (given, message) => {
    expect(() => build(typeof given === 'string' ? given : go.write('broken', given))).toThrow(message);
  });
});
