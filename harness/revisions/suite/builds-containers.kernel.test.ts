/** Builds that start containers beside the user's, on a real engine and with the real clients. */
// @module-tag slow
import { resolve } from 'node:path';
import { execa, execaNode } from 'execa';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  skipLoudly,
  startPrivateEngine,
  type TestEngine,
  whyNoPrivateEngine,
} from '../../clusters/docker/engine.testkit.ts';
import { findProgram, hasProgram } from '../../clusters/requirements.ts';
import { readSuite } from '../../gates/suite/file/read-suite.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { programPath } from '../../host/program-path.ts';
import { IMPORT_TOOLS } from '../../test/repository/daemons.testkit.ts';
import { building, type Files, oldSide, script, suiteOf, unknownFor } from './builds.testkit.ts';
import { withBuilds } from './builds.ts';
import type { LocatedSide } from './locate-side.ts';

const missing = ['docker', 'docker-compose', 'busybox', 'sudo'].find((name) => !hasProgram(process.env, name));
const whyNot = missing === undefined ? whyNoPrivateEngine() : `no ${missing}`;
const COMPOSE = findProgram(process.env, 'docker-compose');
const RUN = 'run --rm -T builder';

/** The database counts its starts in its volume. */
const composeFile = ({ top = '', db = 'network_mode: none', volume = '' } = {}): Files => ({
  'compose.yaml': `${top}
services:
  db:
    { image: tools, command: sh -c 'echo started >> /data/log; sleep 600', stop_signal: SIGKILL,
      volumes: ['.:/src:ro', 'data:/data'], ${db} }
  builder:
    image: tools
    profiles: [tools]
    network_mode: none
    depends_on: [db]
    volumes: ['.:/src']
    command: sh -c 'to=/src/bin; mkdir -p $$to && cp /src/source $$to/app'
volumes: { data: { ${volume} } }
`,
});

const shell = async (command: string): Promise<string> => (await execa('bash', ['-ec', command])).stdout;

const engineState = (): Promise<string> =>
  shell(`docker ps --all --format '{{.ID}} {{.State}}'; docker volume ls -q; docker network ls -q
docker images --format '{{.Repository}}' | grep -v none | sort
for id in $(docker ps -q); do docker exec $id cat /data/log || :; done`);

describe.skipIf(whyNot !== undefined && skipLoudly('builds in containers', whyNot))('test --against', () => {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startPrivateEngine('containers');
    await execa('sh', ['-ec', IMPORT_TOOLS], { env: { DOCKER_HOST: server.host } });
  });
  afterAll(() => server?.stop());

  async function enter(build: string, files: Files): Promise<void> {
    building(build, files);
    const env = {
      DOCKER_HOST: server.host,
      DOCKER_CONFIG: resolve('../docker'),
      COMPOSE_PROGRESS: 'quiet',
      DOCKER_BUILDKIT: '0',
    };
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    await shell(`mkdir -p ../docker/cli-plugins && ln -s ${COMPOSE} ../docker/cli-plugins`);
    const reset = `docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm
docker network prune -f; docker rmi work-app || :`;
    onTestFinished(async () => void (await execa('sh', ['-c', reset], { env })));
  }

  const NAMED = { top: 'name: shop', db: "container_name: db, ports: ['127.0.0.1:5432:5432']", volume: 'name: rows' };
  const DATABASE = 'docker run -d --network none --name db tools sleep 600';
  const COPY =
    'mkdir -p bin; docker cp source db:/app; docker exec -u 0 db cp /app /built; docker cp db:/built bin/app';
  const cases: [string, string, Files][] = [
    ['names in the file and a flag', `docker compose -p store ${RUN}`, composeFile(NAMED)],
    ['a container without Compose', `docker start db || ${DATABASE}; ${COPY}`, {}],
    ["the directory's name", `docker-compose ${RUN}`, composeFile()],
    ['a variable', `COMPOSE_PROJECT_NAME=shop docker-compose -f compose.yaml ${RUN}`, composeFile()],
    ['a name in .env', `docker compose ${RUN}`, { ...composeFile(), '.env': 'COMPOSE_PROJECT_NAME=shop' }],
    ['a client at an absolute path', `${COMPOSE} ${RUN}`, composeFile({ top: 'name: shop' })],
    ['sudo', `sudo docker -H $DOCKER_HOST --config $DOCKER_CONFIG compose ${RUN}`, composeFile()],
    [
      'an external volume',
      `docker volume create data; docker compose ${RUN}`,
      composeFile({ volume: 'external: true' }),
    ],
    ['a service that docker reaches by name', `docker compose up -d db; ${COPY}`, composeFile(NAMED)],
    ['its own PATH and a flag', `PATH=${process.env.PATH} docker compose -p shop ${RUN}`, composeFile()],
    [
      'an unused profile that lacks a file',
      `docker compose ${RUN}`,
      {
        ...composeFile(NAMED),
        'compose.override.yaml': 'services: { deploy: { image: tools, profiles: [live], env_file: live.env } }',
      },
    ],
    [
      'a fixed subnet',
      `docker compose ${RUN}`,
      composeFile({
        top: 'networks: { default: { ipam: { config: [subnet: 198.18.241.0/24] } } }',
        db: 'networks: { default: { ipv4_address: 198.18.241.9 } }',
      }),
    ],
    [
      'names that a script derives from the project',
      'make -s',
      {
        ...composeFile(NAMED),
        Makefile: `export COMPOSE_PROJECT_NAME ?= store\nall:\n\tdocker compose ${RUN}\n\tdocker run --rm --network $(COMPOSE_PROJECT_NAME)_default tools sleep 0\n`,
      },
    ],
    [
      'a port, and one name for a container, a volume and a network',
      `docker network create db || true; docker start db || docker run -d --name db --network db -v db:/data -p 127.0.0.1:5432:5432 tools sh -c 'echo started >> /data/log; sleep 600'; ${COPY}`,
      {},
    ],
    ['a filter by name', `test -n "$(docker ps -qf name=db)" || ${DATABASE}; ${COPY}`, {}],
  ];
  for (const [name, build, files] of cases)
    test(`leaves the engine as the user's own build does, with ${name}`, async () => {
      await enter(build, files);
      await shell(build);
      const before = await engineState();
      expect(before).toContain('running');
      expect(await oldSide()).toMatchObject({ versions: ['OLD'], log: expect.not.stringMatching(/warning|again/) });
      expect(await engineState()).toBe(before);
    });

  test("an old build cannot remove or enter the user's containers", async () => {
    await enter(
      'docker compose down -v; docker rm -f db; docker exec db sh -c "echo old >> /data/log"',
      composeFile(NAMED),
    );
    await shell(`docker compose ${RUN}`);
    const before = await engineState();
    await expect(oldSide(undefined, { build: false })).rejects.toMatchObject(unknownFor('its build failed'));
    expect(await engineState()).toBe(before);
  });

  test('removes what the old build has started, even if hearsay is killed', async () => {
    await enter(
      `docker compose up -d db; docker network create own; ${DATABASE}; echo began; sleep 600`,
      composeFile(),
    );
    const before = await engineState();
    const child = execaNode(programPath('cli.js'), ['test', '--against', 'HEAD'], { reject: false });
    for await (const line of child.iterable({ from: 'stderr' })) if (line === 'began') child.kill('SIGKILL');
    expect((await child).signal).toBe('SIGKILL');
    await vi.waitFor(async () => expect(await engineState()).toBe(before), { timeout: 60_000, interval: 500 });
  });

  const IMAGE = {
    Dockerfile: 'FROM tools\nCOPY source /\n',
    'compose.yaml': 'services: { app: { build: ., network_mode: none } }',
  };
  const sourceIn = async (image = ''): Promise<string> =>
    `${await shell(`docker run --rm --network none ${image} cat /source`)}\n`;

  test.each([
    ['make remembers in a stamp file', 'make -s', 'make -s'],
    [
      'Compose builds only if it is missing',
      'docker compose run --rm -T app sleep 0; install -D source bin/app',
      'true',
    ],
  ])('an image that hearsay.yaml does not name, and that %s, has the new code', async (_, build, before) => {
    await enter(build, {
      ...IMAGE,
      Makefile: 'bin/app: source\n\tdocker build -q -t work-app . && install -D source bin/app\n',
    });
    await shell(before);
    await oldSide();
    expect(await sourceIn('work-app')).toBe(script('NEW'));
  });

  test.each(['docker compose build', `${COMPOSE} build`, 'docker compose run --rm -T --build app sleep 0'])(
    "each side has its own image under the project's name (%#)",
    async (build) => {
      await enter('', { ...IMAGE, ...suiteOf(`system: redis\nimage: work-app\nbuild: ${build}`) });
      await shell(build);
      const [suite, before] = [readSuite(), await engineState()];
      await withBuilds(suite, { against: 'HEAD', build: true, log: () => undefined }, async ({ baselineOf }) => {
        const old = baselineOf?.(suite.scenarios[0] as Scenario) as LocatedSide;
        expect([await sourceIn(old.request.subject.image), await sourceIn('work-app')]).toEqual(
          ['OLD', 'NEW'].map(script),
        );
      });
      expect(await engineState()).toBe(before);
    },
  );
});
