/** Each side of `test --against` runs its own code, and the user's files are as after plain `test`, whatever is cached. */
import { appendFileSync, lstatSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import { entriesBelow } from '../../app/revisions/paths.ts';
import { commit, enterProject, git, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { startPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { EXIT } from '../../model/verdict.ts';
import { BUILD_SYSTEMS, JVM } from './build-systems.testkit.ts';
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

/** Their text names the shared directory, so that without an overlay the result is `unknown`. */
const NEED_OVERLAY = [
  'make',
  'edited generated files',
  'cargo with target-dir',
  'Go',
  'Maven',
  'incremental tsc',
  'editable Python',
  'a Python sibling',
];

const WITHOUT_ROOT = ['unshare', '--map-user=1000', '--map-group=1000'];
const WITHOUT_OVERLAY = ['env', 'HEARSAY_OVERLAY=0'];

/** Lists the files of the working tree and the shared directory, with the times of those for which `isTimed` holds. */
function filesOf(root: string, isTimed = (_: string): boolean => true): string[] {
  return ['work', 'shared']
    .flatMap((name) => entriesBelow(join(root, name), (entry) => !entry.isDirectory()))
    .filter((path) => !path.includes('/work/runs/'))
    .map((path) => (isTimed(path) ? `${path} ${lstatSync(path).mtimeMs}` : path));
}

for (const [name, { source, project }] of Object.entries({ ...BUILD_SYSTEMS, ...MODULES }))
  for (const isShared of [true, false]) {
    const tags = name === 'make' && isShared ? [] : ['slow'];
    test(`${name} ${isShared ? 'with' : 'without'} a shared cache`, { tags, timeout: 1_800_000 }, async () => {
      const root = enterProject({});
      const [cwd, temporary] = [join(root, 'work'), join(root, 'tmp')];
      const {
        files,
        build,
        environment,
        setUp = '',
        update = '',
      } = project(isShared ? join(root, 'shared') : undefined);
      const engine = name === 'Docker' ? await startPrivateEngine('caches') : undefined;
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
      mkdirSync(temporary);
      writeFiles(cwd, { ...FILES, ...files, ...source(1), 'build.sh': `mkdir -p out\n(${build}) > out/copies.mjs\n` });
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
      expect((await hearsay([], '--runs', '1')).exitCode).toBe(EXIT.ok);
      const afterPlainTest = tree();

      const gates = [
        ['only notes', [], tripled, EXIT.ok],
        ['tripled traffic', [], base, EXIT.slo],
        ['without root', WITHOUT_ROOT, base, EXIT.slo],
        [
          'without an overlay',
          WITHOUT_OVERLAY,
          base,
          isShared && NEED_OVERLAY.includes(name) ? EXIT.unknown : EXIT.slo,
        ],
      ] as const;
      for (const [when, prefix, revision, expected] of gates) {
        const { exitCode, stdout, all } = await hearsay(prefix, '--against', revision);
        expect.soft(exitCode, `${when}: ${all}`).toBe(expected);
        if (expected === EXIT.ok) expect.soft(stdout.split('\n').at(-1)).toMatch(/same build.*notes/);
        if (expected === EXIT.unknown) expect.soft(all).toMatch(/\/shared.*change \S+:\d/);
        expect.soft(tree(), when).toEqual(afterPlainTest);
        expectNewCode(when);
      }

      const before = filesOf(root);
      for (const signal of (['SIGINT', 'SIGKILL'] as const).slice(0, isShared ? 2 : 1)) {
        const child = hearsay(['THEN=echo built; sleep 600'], '--against', base);
        for await (const line of child.iterable({ from: 'stderr' })) if (line === 'built') child.kill(signal);
        const { exitCode = signal } = await child;
        expect(exitCode).toBe(signal === 'SIGINT' ? EXIT.interrupted : signal);
        await vi.waitUntil(() => !/hearsay-\d/.test(readdirSync(temporary).join()), { timeout: 60_000 });
        expect.soft(filesOf(root), signal).toEqual(before);
      }
      appendFileSync(join(cwd, 'notes'), 'again');
      await shell('sh -e build.sh');
      expectNewCode("the user's next build");
    });
  }
