/** A developer's engine, with a running database, a stopped one, a network and a released image. */
import { resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, onTestFinished, vi } from 'vitest';
import { startPrivateEngine, type TestEngine, whyNoPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { findProgram, hasProgram } from '../../clusters/requirements.ts';
import { building, type Files } from '../../revisions/suite/builds.testkit.ts';
import { IMPORT_TOOLS } from './daemons.testkit.ts';

const PLUGINS = ['docker-compose', 'docker-buildx'];
const missing = ['docker', ...PLUGINS, 'busybox', 'sudo', 'curl'].find((name) => !hasProgram(process.env, name));
export const whyNoClients = missing === undefined ? whyNoPrivateEngine() : `no ${missing}`;

export const shell = async (command: string): Promise<string> => (await execa('bash', ['-ec', command])).stdout;

/** Both databases count their starts. The running one has a lock file, and answers on its network. */
const SET_UP = `mkdir ../rows ../settings; echo 3 > ../settings/fanout
docker network create --subnet 198.18.242.0/24 backend; docker tag tools shop:latest
docker run -d --name db --network backend -p 127.0.0.1:5432:80 -v "$(realpath ../rows)":/data --stop-signal KILL tools \\
  sh -c 'echo started >> /data/log; echo 1 > /data/db.pid; exec busybox httpd -f -h /data'
docker run --name archive --network none -v archive:/data tools sh -c 'echo started >> /data/log'
docker run --rm --network none -v tuning:/data tools sh -c 'echo 7 > /data/fanout; busybox chown 1000 /data'
timeout 60 sh -c 'until [ -e ../rows/db.pid ]; do sleep 0.05; done'`;

const RESET = `docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm; docker network prune -f
docker images --format '{{.Repository}}:{{.Tag}}' | grep -vE '^(tools|<none>)' | xargs -r docker rmi`;

/** Gives the project's engine the user's databases, network and image. */
export const addUserState = (): Promise<string> => shell(SET_UP);

export const userState = (): Promise<string> =>
  shell(`docker ps --all --format '{{.ID}} {{.Names}} {{.State}}'; docker volume ls -q; docker network ls -q
docker images --format '{{.Repository}}:{{.Tag}} {{.ID}}' | grep -v none | sort
grep -r . ../rows ../settings | sort; docker cp archive:/data/log - | tar -xO`);

/** Starts an engine for the tests of a suite. Returns a function that enters a project on it. */
export function useEngine(name: string): (build: string, files?: Files) => Promise<void> {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startPrivateEngine(name);
    await execa('sh', ['-ec', IMPORT_TOOLS], { env: { DOCKER_HOST: server.host } });
  });
  afterAll(() => server?.stop());
  return async (build, files = {}) => {
    const socket = server.host.replace('unix://', '');
    building('sh -e build.sh', { 'build.sh': build.replaceAll('SOCKET', socket), ...files });
    const env = { DOCKER_HOST: server.host, DOCKER_CONFIG: resolve('../docker'), COMPOSE_PROGRESS: 'quiet' };
    for (const [key, value] of Object.entries({ ...env, DOCKER_BUILDKIT: '0' })) vi.stubEnv(key, value);
    onTestFinished(async () => void (await execa('sh', ['-c', RESET], { env })));
    const plugins = PLUGINS.map((each) => findProgram(process.env, each)).join(' ');
    await shell(`mkdir -p ../docker/cli-plugins; ln -s ${plugins} ../docker/cli-plugins`);
  };
}
