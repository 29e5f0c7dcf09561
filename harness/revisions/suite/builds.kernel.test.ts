/** A build that ends in `docker build -t app`, on a real engine. */
// @module-tag slow

import { readFileSync } from 'node:fs';
import { execa, execaNode } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { sha256 } from '../../app/subjects/identity/digest.ts';
import { commit, enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { NODE_PATH } from '../../clusters/common/image-layout.ts';
import { removeImages } from '../../clusters/docker/cleanup.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import {
  skipLoudly,
  startPrivateEngine,
  type TestEngine,
  whyNoPrivateEngine,
} from '../../clusters/docker/engine.testkit.ts';
import { CONTENT_LABEL, ensureImage, ensureImported } from '../../clusters/docker/image/image.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { readSuite } from '../../gates/suite/file/read-suite.ts';
import { runSuite } from '../../gates/suite/run-suite.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { programPath } from '../../host/program-path.ts';
import { withBuilds } from './builds.ts';
import type { LocatedSide } from './locate-side.ts';

const whyNot = hasProgram(process.env, 'docker') ? whyNoPrivateEngine() : 'no docker';

const sources = (release: string, build = 'docker build -q -t app .') => ({
  Dockerfile: `FROM scratch\nLABEL release=${release}\n`,
  'hearsay.yaml': `system: redis\nimage: app\nbuild: ${build}\nscenarios: { crash: { kill: one } }`,
});

describe.skipIf(whyNot !== undefined && skipLoudly('test --against with an image', whyNot))('an image', () => {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startPrivateEngine('builds');
  });
  afterAll(() => server?.stop());

  it("is each revision's own, and no tag stays on the old one", async () => {
    vi.stubEnv('DOCKER_HOST', server.host);
    onTestFinished(() => void vi.unstubAllEnvs());
    const engine = engineAt(server.host);
    const releaseOf = async (name = '') => (await engine.getImage(name).inspect()).Config.Labels.release;
    const tags = async () =>
      (await engine.listImages()).flatMap(({ RepoTags }) => RepoTags ?? []).filter((tag) => !tag.includes('<none>'));
    const compare = (files: Record<string, string>, build = true) => {
      writeFiles('.', files);
      const suite = readSuite();
      return withBuilds(suite, { against: 'HEAD', build, log: () => undefined }, ({ baselineOf }) => {
        const old = baselineOf?.(suite.scenarios[0] as Scenario) as LocatedSide;
        return Promise.all([old.request.subject.image, 'app'].map(releaseOf));
      });
    };
    commit(enterProject({}), sources('old'));
    await expect(compare(sources('broken', 'exit 1'))).rejects.toThrow('build failed');
    expect(await tags()).toEqual([]);
    expect(await compare(sources('new'))).toEqual(['old', 'new']);
    expect(await compare(sources('unbuilt'), false)).toEqual(['old', 'new']);
    commit('.', sources('broken', 'docker build -q -t app . && exit 1'));
    await expect(compare({}, false)).rejects.toThrow('its build failed');
    expect([await tags(), await releaseOf('app')]).toEqual([['app:latest'], 'new']);
  });

  it('gets its tag back if hearsay is killed after the old build has moved it', async () => {
    const engine = engineAt(server.host);
    const root = enterProject({});
    commit(root, sources('old', 'docker build -q -t killed . && echo began && sleep 600'));
    const named = (text: string): string => text.replace('image: app', 'image: killed');
    commit(root, { 'hearsay.yaml': named(readFileSync('hearsay.yaml', 'utf8')) });
    writeFiles('.', { Dockerfile: sources('mine').Dockerfile });
    const env = { DOCKER_HOST: server.host };
    await execa('docker', ['build', '-q', '-t', 'killed', '.'], { env });
    const state = async () => [
      (await engine.getImage('killed').inspect()).Config.Labels.release,
      (await engine.listImages({ filters: { reference: ['hearsay-baseline'] } })).length,
    ];
    const child = execaNode(programPath('cli.js'), ['test', '--against', 'HEAD'], {
      env,
      reject: false,
    });
    let output = '';
    child.stderr.on('data', (chunk) => (output += chunk));
    await vi.waitUntil(() => /^began$/m.test(output), { timeout: 60_000 });
    expect(await state()).toEqual(['old', 1]);
    child.kill('SIGKILL');
    await vi.waitFor(async () => expect(await state()).toEqual(['mine', 0]), { timeout: 60_000 });
  });

  it("of the user's stays when hearsay removes its own, even if it is built on one", async () => {
    const engine = engineAt(server.host);
    const create = (name: string) =>
      ensureImported(engine, { repository: `hearsay-${name}`, entries: [], hash: sha256(name), entrypoint: ['none'] });
    const [base, pushed] = [await create('base'), await create('pushed'), await create('unused')];
    await engine.getImage(pushed.name).tag({ repo: 'team/hearsay', tag: 'pushed' });
    enterProject({
      Dockerfile: `FROM ${base.name}
LABEL team=ours
`,
    });
    await execa('docker', ['build', '-q', '-t', 'derived', '.'], { env: { DOCKER_HOST: server.host } });
    await removeImages(engine);
    const left = await engine.listImages({ filters: { label: [CONTENT_LABEL] } });
    const tags = left.flatMap(({ RepoTags }) => RepoTags ?? []).filter((tag) => !tag.includes('<none>'));
    expect(tags.sort()).toEqual(['derived:latest', 'team/hearsay:pushed']);
  });

  it('is the one that was built, although another job moves the tag before members start', async () => {
    vi.stubEnv('DOCKER_HOST', server.host);
    onTestFinished(() => void vi.unstubAllEnvs());
    const engine = engineAt(server.host);
    const adapter = `export default { name: 'app', program: '${NODE_PATH}',
      command: () => ({ args: ['-e', 'console.error("release", process.env.RELEASE); process.exit(1)'] }),
      connect: () => ({ view: () => Promise.reject(new Error('down')), close() {} }) };`;
    const build = (release: string): string => `docker build -q -t moved --build-arg NAME=${release} .`;
    enterProject({
      Dockerfile: `FROM ${(await ensureImage(engine)).name}\nARG NAME\nENV RELEASE=$NAME\n`,
      'a.mjs': adapter,
      'hearsay.yaml': `system: ./a.mjs\nimage: moved\nmembers: 2\nruns: 1\nbuild: ${build('ours')}\nscenarios: { steady: {} }`,
    });
    const [suite, log] = [readSuite(), () => undefined];
    const outcome = await withBuilds(suite, { build: true, log }, async (builds) => {
      await execa('sh', ['-c', build('theirs')]);
      return runSuite(suite, { builds, log, onRun: log }).then(({ scenarios }) => JSON.stringify(scenarios), String);
    });
    expect(new Set(outcome.match(/release (ours|theirs)/g))).toEqual(new Set(['release ours']));
  });
});
