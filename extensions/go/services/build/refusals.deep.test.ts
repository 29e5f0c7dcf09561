// @module-tag slow
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { GoSource } from '../../../../domain/model/systems/go-source.ts';
import { UserError } from '../../../../util/errors.ts';
import { INSTALL_GO } from '../../../sandbox/go-command.ts';
import { buildService } from './build-service.ts';
import { type Files, GoSandbox, goMod, hasGo, library, mainPrinting } from './go-modules.testkit.ts';
import { goRequirement } from './go-requirement.ts';

const USES_PART = mainPrinting('part.Text()', 'example.test/app/part');
const TEXT = 'func Text() string { return "" }\n';
const DEP = { 'go.mod': goMod('example.test/app', 'require example.test/dep v1.0.0') };
const USES_DEP = { ...DEP, 'main.go': mainPrinting('dep.Text', 'example.test/dep') };

const CASES: readonly (readonly [name: string, files: Files, message: RegExp, more?: Partial<GoSource>])[] = [
  [
    'a package with nothing but cgo',
    { 'main.go': USES_PART, 'part/part.go': `package part\n\nimport "C"\n\n${TEXT}` },
    /^package example.test\/app\/part needs cgo.*go.tags/,
  ],
  [
    'a function that only cgo provides',
    { 'main.go': USES_PART, 'part/doc.go': 'package part\n', 'part/c.go': `package part\n\nimport "C"\n\n${TEXT}` },
    /^package example.test\/app\/part needs cgo/,
  ],
  [
    'a package that is only for Linux',
    { 'main.go': USES_PART, 'part/part_linux.go': `package part\n\n${TEXT}` },
    /^package example.test\/app\/part has no implementation for the simulator; .*go.patches/,
  ],
  [
    'a system call that the simulator lacks',
    { 'main.go': mainPrinting('syscall.PtraceAttach(1)', 'syscall') },
    /^package example.test\/app has no implementation for the simulator: main.go:5:\d+: undefined: syscall.PtraceAttach;/,
  ],
  [
    'a dependency with a function for each system',
    { ...USES_DEP, 'go.mod': goMod('example.test/app', 'require example.test/dep v1.1.0') },
    /^package example.test\/dep \(imported by example.test\/app\) has no implementation .*undefined: text;/,
  ],
  [
    'a typo',
    { 'main.go': mainPrinting('syscall.Getpidd()', 'syscall') },
    /^compile error in package example.test\/app: main.go:5:\d+: undefined: syscall.Getpidd;/,
  ],
  [
    'a syntax error',
    { 'main.go': 'package main\n\nfunc main() {\n' },
    /^compile error in .*: main.go:\d.*syntax error/,
  ],
  ['a file without a package clause', { 'main.go': 'func main() {}' }, /^compile error in .*expected 'package'/],
  [
    'a library',
    { 'app.go': 'package app\n', 'cmd/a/main.go': mainPrinting('1'), 'cmd/b/main.go': mainPrinting('1') },
    /^this is not a Go main package .*; specify \S+\/cmd\/a, \S+\/cmd\/b$/,
  ],
  ['a module without a main package', { 'app.go': 'package app\n' }, /its module has none; hearsay new protocol/],
  [
    'a module for a newer Go',
    { 'go.mod': 'module example.test/app\ngo 1.999\n', 'main.go': mainPrinting('1') },
    /^this module needs Go 1.999, but Go 1\.\d+\S* is installed .*GOTOOLCHAIN=auto/,
  ],
  [
    'an import that go.mod does not provide',
    { 'main.go': mainPrinting('other.Text', 'example.test/other') },
    /no module with the package example.test\/other .*go get/,
  ],
  [
    'a missing embedded file',
    {
      'main.go': `${mainPrinting('page').replace('\nfunc', 'import _ "embed"\nfunc')}//go:embed a.html\nvar page string\n`,
    },
    /^package example.test\/app embeds a.html, which is missing; .*go.files/,
  ],
  [
    'a patch that does not apply',
    USES_DEP,
    /dep.go of example.test\/dep@v1.0.0 does not contain the text to replace \(given: absent\)/,
    { patches: { 'example.test/dep': { 'dep.go': [['absent', '']] } } },
  ],
  [
    'a patch that breaks its module',
    USES_DEP,
    /^compile error in package example.test\/dep: dep.go:3/,
    { patches: { 'example.test/dep': { 'dep.go': [['"text"', 'text']] } } },
  ],
  [
    'a patch of a module that is not used',
    USES_DEP,
    /does not use \(given: example.test\/deb\); did you mean example.test\/dep\?/,
    { patches: { 'example.test/deb': {} } },
  ],
  ['missing glue', USES_DEP, /^go.glue: no such file/, { glue: 'absent.go' }],
  ['a missing directory', {}, /^no such directory/, { package: './absent' }],
  [
    'a version that does not exist',
    {},
    /^GOPROXY has no version v9.0.0 of a module with example.test\/dep\/cmd; .*go list -m -versions/,
    { package: 'example.test/dep/cmd@v9.0.0' },
  ],
  [
    'a published library',
    {},
    /not a Go main package .*; specify example.test\/dep\/cmd@v1.1.0$/,
    { package: 'example.test/dep@v1.1.0' },
  ],
  ['a published module for a newer Go', {}, /needs Go 1.999/, { package: 'example.test/dep@v1.2.0' }],
];

function refusalOf(source: GoSource): string {
  try {
    buildService(source);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    expect(error.message).not.toMatch(/\n|WebAssembly|wasm|wasi|overlay/i);
    return error.message;
  }
  return 'it was built';
}

describe.skipIf(!hasGo)('a Go program that cannot be built (needs go)', () => {
  let go: GoSandbox;

  beforeAll(() => {
    go = new GoSandbox();
    for (const [name, value] of Object.entries(go.env)) vi.stubEnv(name, value);
    vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    go.publish('example.test/dep', 'v1.0.0', library('dep', 'text'));
    go.publish('example.test/dep', 'v1.1.0', {
      'go.mod': goMod('example.test/dep'),
      'dep.go': 'package dep\n\nvar Text = text()\n',
      'dep_linux.go': 'package dep\n\nfunc text() string { return "" }\n',
      'cmd/main.go': mainPrinting('1'),
    });
    go.publish('example.test/dep', 'v1.2.0', { 'go.mod': 'module example.test/dep\ngo 1.999\n' });
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    go.remove();
  });

  it.each(CASES.map(([name, files, message, more], index) => ({ name, files, message, more, index })))(
    'refuses $name',
    ({ files, message, more, index }) => {
      const directory = go.write(`case-${index}`, { 'go.mod': goMod('example.test/app'), ...files });
      if (files['go.mod']?.includes('require')) go.go(directory, 'mod', 'tidy');
      expect(refusalOf({ package: directory, ...more })).toMatch(message);
    },
  );

  it('refuses a directory outside a module', () => {
    expect(refusalOf({ package: go.write('loose', { 'main.go': mainPrinting('1') }) })).toMatch(/go mod init/);
  });

  it('refuses a Go whose standard library differs, and so does doctor', () => {
    expect(goRequirement(process.env)).toMatchObject({ found: true, name: expect.stringMatching(/^Go 1\.\d+/) });
    expect(goRequirement({ PATH: join(go.root, 'empty') })).toMatchObject({ found: false, hint: INSTALL_GO });
    const directory = go.write('other-go', { 'go.mod': goMod('example.test/app'), 'main.go': mainPrinting('1') });
    vi.stubEnv('GOROOT', go.write('goroot', { 'src/net/net.go': 'package net\n' }));
    const [message, requirement] = [refusalOf({ package: directory }), goRequirement(process.env)];
    vi.stubEnv('GOROOT', undefined);
    expect(message).toMatch(/cannot run package \w+ of this version of Go .*; use Go 1\.\d+ to/);
    expect(requirement).toMatchObject({ found: false, hint: expect.stringContaining('does not support Go 1.') });
  });

  it('says that Go is missing', () => {
    const path = process.env.PATH;
    vi.stubEnv('PATH', join(go.root, 'empty'));
    const message = refusalOf({ package: go.root });
    vi.stubEnv('PATH', path);
    expect(message).toMatch(/^Go is required .*go.dev\/dl$/);
  });
});
