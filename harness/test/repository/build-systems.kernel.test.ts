/** Each side of `test --against` runs its own code, and the user's next build gives the new code, whatever is cached. */
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaNode } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import { commit, enterProject, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { startPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { EXIT } from '../../model/verdict.ts';
import { BUILD_SYSTEMS } from './build-systems.testkit.ts';

const SEND = 'ctx.send(peer, news)';
const FILES = {
  '.gitignore': 'runs\nout\ntarget\n*.egg-info\n__pycache__\n',
  notes: '',
  'protocol.mjs': `import copies from './out/copies.mjs';\n${protocolWithFanout(5).replace(SEND, `for (let i = 0; i < copies; i++) ${SEND}`)}`,
  'hearsay.yaml':
    'protocol: ./protocol.mjs\ncluster: sim\nmembers: 4\ntime: 5s\nbuild: sh -e build.sh && eval "$THEN"\nscenarios: { steady: {} }\n',
};

for (const [name, { source, project }] of Object.entries(BUILD_SYSTEMS))
  for (const isShared of [true, false]) {
    const tags = name === 'make' && isShared ? [] : ['slow'];
    test(`${name} ${isShared ? 'with' : 'without'} a shared cache`, { tags, timeout: 900_000 }, async () => {
      const root = enterProject({});
      const [cwd, temporary] = [join(root, 'work'), join(root, 'tmp')];
      const { files, build, environment, setUp = '' } = project(isShared ? join(root, 'shared') : undefined);
      const engine = name === 'Docker' ? await startPrivateEngine('caches') : undefined;
      onTestFinished(() => engine?.stop());
      const env = { ...environment, ROOT: root, TMPDIR: temporary, ...(engine && { DOCKER_HOST: engine.host }) };
      const gate = (revision: string, THEN = '', ...flags: string[]) =>
        execaNode(
          process.env.HEARSAY_TEST_CLI ?? programPath('cli.js'),
          ['test', '--against', revision, '--seed', '1', '--parallel', '1', ...flags],
          { cwd, env: { ...env, THEN }, reject: false, all: true },
        );
      const expectNewCode = async (when: string): Promise<void> => {
        appendFileSync(join(cwd, 'notes'), `${when}\n`);
        await execa('sh', ['-e', 'build.sh'], { cwd, env });
        expect.soft(readFileSync(join(cwd, 'out/copies.mjs'), 'utf8'), when).toContain('default 3');
      };
      mkdirSync(temporary);
      writeFiles(cwd, { ...FILES, ...files, ...source(1), 'build.sh': `mkdir -p out\n(${build}) > out/copies.mjs\n` });
      await execa('sh', ['-ec', setUp], { cwd, env });
      const [base, tripled] = [commit(cwd), commit(cwd, source(3))];
      await expectNewCode('before any gate');

      const harmless = await gate(tripled);
      expect.soft(harmless.exitCode, `only notes: ${harmless.all}`).toBe(EXIT.ok);
      expect.soft(harmless.stdout.split('\n').at(-1)).toMatch(/same build.*notes/);
      const harmful = await gate(base);
      expect.soft(harmful.exitCode, `tripled traffic: ${harmful.all}`).toBe(EXIT.slo);
      await expectNewCode('after a gate');

      expect((await gate(base, 'false', '--no-build')).exitCode).toBe(EXIT.unknown);
      await expectNewCode('after a failed build');
      for (const signal of (['SIGINT', 'SIGKILL'] as const).slice(0, isShared ? 2 : 1)) {
        const child = gate(base, 'touch $ROOT/built; sleep 600');
        await vi.waitUntil(() => existsSync('built'), { timeout: 240_000 });
        child.kill(signal);
        await child;
        await vi.waitUntil(() => !/hearsay-\d/.test(readdirSync(temporary).join()), { timeout: 60_000 });
        rmSync('built');
        await expectNewCode(`after ${signal}`);
      }
    });
  }
