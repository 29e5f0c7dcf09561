/** A build that ends in `docker build -t app`, on a real engine. No container runs. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { commit, enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import {
  skipLoudly,
  startPrivateEngine,
  type TestEngine,
  whyNoPrivateEngine,
} from '../../clusters/docker/engine.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import type { LocatedSide } from './baseline/locate-side.ts';
import { withBuilds } from './builds.ts';
import { readSuite } from './file/read-suite.ts';
import type { Scenario } from './suite.ts';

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
});
