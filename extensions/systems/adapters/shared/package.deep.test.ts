/** The published package must provide adapter types and a Docker client that depend on no other package. */
// @module-tag slow
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ROOT } from '../../../../harness/clusters/common/context.testkit.ts';
import lock from '../../../../package-lock.json' with { type: 'json' };

const dir = mkdtempSync(join(tmpdir(), 'hearsay-package-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const adapter = (status: string): string => `
import type { Adapter } from 'hearsay/system';
const adapter: Adapter = {
  name: 'mine',
  program: 'mine',
  command: ({ address, others }) => ({ args: [address, ...others.map((other) => other.address)] }),
  connect: () => ({ view: async () => ({ n1: '${status}' }), close: () => undefined }),
};
export default adapter;
`;

const composed = `
import type { Adapter, MemberView, ObservingAdapter } from 'hearsay/system';
import base from './right.js';
export const flat: Adapter = { ...base, role: 'membership', startMs: 1 };
export const named: ObservingAdapter = {
  ...base,
  formation: { join: async ({ name }) => void name.length },
  // @ts-expect-error
  lifecycle: { stopSignl: 'SIGINT' },
  connect: (member) => ({
    view: async () => ({ members: (await base.connect(member).view()) satisfies MemberView, roles: ['leader'] }),
    close: () => undefined,
  }),
};
`;

const inTest = `
import { run } from 'hearsay';
const { verdict } = await run({
  system: {
    name: 'mine',
    program: 'mine',
    clientPort: 8080,
    command: ({ address }) => ({ args: [address] }),
    connect: ({ name }) => ({
      async view() {
        this.roles = ['leader'];
        return { [name]: 'alive' };
      },
      close: () => undefined,
    }),
  },
});
verdict satisfies 'valid' | 'invalid' | 'unknown';
`;

beforeAll(async () => {
  const { stdout } = await execa('npm', ['pack', '--json', '--pack-destination', dir], { cwd: ROOT });
  const [{ filename }] = JSON.parse(stdout.slice(stdout.indexOf('['))) as [{ filename: string }];
  const installed = join(dir, 'node_modules', 'hearsay');
  mkdirSync(installed, { recursive: true });
  await execa('tar', ['-xzf', join(dir, filename), '--strip-components', '1', '-C', installed]);
});

it('no dependency of the package has an install script', () => {
  const withScripts = Object.entries(lock.packages).filter(
    ([, entry]) => 'hasInstallScript' in entry && !('dev' in entry),
  );
  expect(withScripts.map(([path]) => path)).toEqual([]);
});

it('the packed package alone has a working Docker client', async () => {
  const script = `
    const Docker = require('./node_modules/hearsay/dist/dockerode.cjs');
    const engine = require('node:http').createServer(({ url }, response) => response.end(JSON.stringify({ url })));
    engine.listen(0, '127.0.0.1', async () => {
      const { url } = await new Docker({ protocol: 'http', host: '127.0.0.1', port: engine.address().port }).version();
      process.stdout.write(url, () => process.exit());
    });`;
  expect((await execa(process.execPath, ['--eval', script], { cwd: dir })).stdout).toBe('/version');
});

it('the packed package alone type-checks an adapter, both in its own file and inline in a library call', async () => {
  writeFileSync(join(dir, 'right.ts'), adapter('alive'));
  writeFileSync(join(dir, 'wrong.ts'), adapter('dancing'));
  writeFileSync(join(dir, 'composed.ts'), composed);
  writeFileSync(join(dir, 'in-test.mts'), inTest);
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2023'];
  const tsc = join(ROOT, 'node_modules', 'typescript-7', 'bin', 'tsc');
  const compiled = await execa(tsc, [...options, 'right.ts', 'wrong.ts', 'composed.ts', 'in-test.mts'], {
    cwd: dir,
    reject: false,
  });
  expect(compiled.stdout.match(/^\S+ error.*/gm)).toEqual([expect.stringMatching(/^wrong\.ts.*"dancing"/)]);
});
