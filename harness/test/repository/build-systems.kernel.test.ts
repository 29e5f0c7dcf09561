/** Each side of `test --against` runs its own code, and the user's files are as after plain `test`, whatever is cached. */
// @module-tag slow
import { appendFileSync, lstatSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { commit, enterProject, git, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { startPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { entriesBelow } from '../../revisions/paths.ts';
import { BUILD_SYSTEMS, JVM } from './build-systems.testkit.ts';
import { DAEMONS } from './daemons.testkit.ts';
import { MODULES } from './modules.testkit.ts';

const SEND = 'ctx.send(peer, news)';
const FILES = {
  '.gitignore':
    'runs out target build *.egg-info __pycache__ node_modules .env .gradle .yarn .pnp.* go.work'.replaceAll(' ', '\n'),
  notes: '',
  'protocol.mjs': `import copies from './out/copies.mjs';\n${protocolWithFanout(5).replace(SEND, `for (let i = 0; i < copies; i++) ${SEND}`)}`,
  'hearsay.yaml':
    'protocol: ./protocol.mjs\ncluster: sim\nmembers: 4\ntime: 5s\nbuild: sh -e build.sh && eval "$THEN"\nscenarios: { steady: {} }\n',
};

/** With a stamp, no two revisions give the same product, so a stale build looks like a new one. */
const STAMP = '[ -z "$STAMP" ] || echo "// $(git rev-parse HEAD) $(date +%s%N)" >> out/copies.mjs';
const WITH_STAMP = ['STAMP=1'];
const WITHOUT_ROOT = ['unshare', '--map-user=1000', '--map-group=1000'];
const WITHOUT_OVERLAY = ['env', 'HEARSAY_OVERLAY=0'];

/** Lists the files of the working tree and the shared directory, with the times of those for which `isTimed` holds. */
function filesOf(root: string, isTimed = (_: string): boolean => true): string[] {
  return ['work', 'shared']
    .flatMap((name) => entriesBelow(join(root, name), (entry) => !entry.isDirectory()))
    .filter((path) => !path.includes('/work/runs/'))
    .map((path) => (isTimed(path) ? `${path} ${lstatSync(path).mtimeMs}` : path));
}

for (const [name, { source, project, needsEngine, escapesOverlay }] of Object.entries({
  ...BUILD_SYSTEMS,
  ...MODULES,
  ...DAEMONS,
}))
  for (const isShared of [true, false]) {
    test(`${name} ${isShared ? 'with' : 'without'} a shared cache`, { timeout: 3_600_000 }, async ({ annotate }) => {
      const root = enterProject({});
      const [cwd, temporary] = [join(root, 'work'), join(root, 'tmp')];
      const {
        files,
        build,
        environment,
        setUp = '',
        update = '',
        tearDown = '',
      } = project(isShared ? join(root, 'shared') : undefined);
      const engine = needsEngine ? await startPrivateEngine('caches') : undefined;
      onTestFinished(() => engine?.stop());
      const env = {
        TMPDIR: temporary,
        XDG_CACHE_HOME: join(root, 'cache'),
        XDG_DATA_HOME: join(root, 'data'),
        XDG_STATE_HOME: join(root, 'state'),
        GRADLE_USER_HOME: join(root, 'gradle'),
        MAVEN_OPTS: `${JVM} -Dmaven.repo.local=${root}/m2`,
        ...environment,
        ...(engine && { DOCKER_HOST: engine.host }),
      };
      const cli = process.env.HEARSAY_TEST_CLI ?? programPath('cli.js');
      const hearsay = (prefix: readonly string[], ...flags: string[]) =>
        execa('env', [...prefix, process.execPath, cli, 'test', '--seed', '1', '--parallel', '1', ...flags], {
          cwd,
          env,
          reject: false,
          all: true,
        });
      const shell = (command: string) => execa('sh', ['-ec', command], { cwd, env });
      const expectNewCode = (when: string): void =>
        expect.soft(readFileSync(join(cwd, 'out/copies.mjs'), 'utf8'), when).toContain('default 3');
      onTestFinished(async () => void (await shell(tearDown)));
      mkdirSync(temporary);
      writeFiles(cwd, {
        ...FILES,
        ...files,
        ...source(1),
        'build.sh': `mkdir -p out\n(${build}) > out/copies.mjs\n${STAMP}\n`,
      });
      await shell(`${setUp}\nsh -e build.sh`);
      const [base, tripled] = [commit(cwd), commit(cwd, source(3))];
      await shell(update);
      appendFileSync(join(cwd, 'notes'), 'harmless');
      const tracked = git(cwd, 'ls-files')
        .split('\n')
        .map((file) => join(cwd, file));
      // Some installers write their lock file each time.
      const isSource = (path: string): boolean =>
        (tracked.includes(path) && !/lock(\.\w+)?$/.test(path)) || path.endsWith('/.env');
      const tree = (): string[] =>
        filesOf(root, isSource).filter((file) => file.startsWith(cwd) || file.includes('.env'));
      const containers = async () => engine && (await shell('docker ps --all --format "{{.ID}} {{.State}}"')).stdout;
      // The caches have not seen the new code yet.
      const first = await hearsay([...WITH_STAMP, ...WITHOUT_OVERLAY], '--against', base);
      expect.soft(first.exitCode, first.all).toBe(EXIT.slo);
      expect((await hearsay([], '--runs', '1')).exitCode).toBe(EXIT.ok);
      const afterPlainTest = [tree(), await containers()];
      const expectNextBuildNew = async (when: string): Promise<void> => {
        expectNewCode(when);
        await shell('sh -e build.sh');
        expectNewCode(`the user's next build, ${when}`);
      };

      const gates = [
        ['only notes', [], tripled, EXIT.ok],
        ['only notes, without an overlay', WITHOUT_OVERLAY, tripled, EXIT.ok],
        ['with a stamp', WITH_STAMP, base, EXIT.slo],
        ['without root', WITHOUT_ROOT, base, EXIT.slo],
        ['without an overlay', WITHOUT_OVERLAY, base, EXIT.slo],
        ['with a stamp, without an overlay', [...WITH_STAMP, ...WITHOUT_OVERLAY], base, EXIT.slo],
      ] as const;
      for (const [when, prefix, revision, expected] of gates) {
        const child = hearsay(['THEN=echo built', ...prefix], '--against', revision);
        const [startMs, endsMs] = [performance.now(), [] as number[]];
        for await (const line of child.iterable({ from: 'stderr' }))
          if (line === 'built') endsMs.push(Math.round(performance.now() - startMs));
        const { exitCode, stdout, all } = await child;
        await annotate(`${when}: exit code ${exitCode}; the builds ended after ${endsMs.join(', ')} ms`);
        expect.soft(exitCode, `${when}: ${all}`).toBe(expected);
        expect.soft(all, when).not.toMatch(/again without an overlay|could not remove/);
        if (expected === EXIT.ok) expect.soft(stdout.split('\n').at(-1)).toMatch(/same build.*notes/);
        expect.soft([tree(), await containers()], when).toEqual(afterPlainTest);
        await expectNextBuildNew(when);
      }

      const endings = [
        ['SIGINT', WITHOUT_OVERLAY],
        ['SIGKILL', []],
      ] as const;
      for (const [signal, prefix] of endings.slice(0, isShared ? 2 : 1)) {
        const before = filesOf(root);
        const child = hearsay(['THEN=echo built; sleep 600', ...prefix], '--against', base);
        for await (const line of child.iterable({ from: 'stderr' })) if (line === 'built') child.kill(signal);
        const { exitCode = signal, stderr } = await child;
        expect(exitCode).toBe(signal === 'SIGINT' ? EXIT.interrupted : signal);
        if (signal === 'SIGINT') expect.soft(stderr).toMatch(/repair.* test --runs 1$/m);
        await vi.waitUntil(() => !/hearsay-\d/.test(readdirSync(temporary).join()), { timeout: 60_000 });
        expect.soft([tree(), await containers()], signal).toEqual(afterPlainTest);
        if (prefix.length === 0 && !escapesOverlay) expect.soft(filesOf(root), signal).toEqual(before);
        expect((await hearsay([], '--runs', '1')).exitCode).toBe(EXIT.ok);
        await expectNextBuildNew(`repaired after ${signal}`);
      }
      appendFileSync(join(cwd, 'notes'), 'again');
      await expectNextBuildNew('at the end');
      if (name === 'edited generated files')
        expect((await shell('cat .env ../shared/.env target/.env || :')).stdout).toBe('mine\nmine');
    });
  }
