/** The kinds of engine that users have. Each is private, and reaches no registry. */
import { chmodSync, chownSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { execa } from 'execa';
import { writeFiles } from '../../app/subjects/project.testkit.ts';
import { engineAt, probeEngine } from '../../clusters/docker/engine/engine.ts';
import { startPrivateEngine, startSwitch } from '../../clusters/docker/engine.testkit.ts';
import { awaitProgress } from '../../clusters/docker/image/image.ts';
import { collectImageFiles } from '../../clusters/docker/image/image-files.ts';
import { type TarEntry, tarOf } from '../../clusters/docker/image/tar.ts';
import { findProgram } from '../../clusters/requirements.ts';
import { type Account, DOCKER_GID } from './account.testkit.ts';

export interface Engine {
  /** For the account's DOCKER_HOST. */
  readonly host: string;
  /** For the test itself, if that cannot reach `host`. */
  readonly socket?: string;
  /** Enters the network from which `host` is reachable. */
  readonly enter?: readonly string[];
  stop(): Promise<void>;
}

const READY_TIMEOUT_MS = 60_000;

async function local(): Promise<Engine> {
  const engine = await startPrivateEngine(`machine${Math.random().toString(36).slice(2, 8)}`);
  const socket = engine.host.slice('unix://'.length);
  chmodSync(dirname(socket), 0o755);
  chownSync(socket, 0, DOCKER_GID);
  return engine;
}

/** As in Docker Desktop's VM: another network, another clock, and none of the user's files. */
async function desktop(account: Account, aheadS = 30): Promise<Engine> {
  const network = await startSwitch();
  const enter = ['nsenter', '-t', String(network.pid), '-n'];
  await execa('nsenter', [
    ...enter.slice(1),
    'sh',
    '-ec',
    'ip link set lo up; ip address add 198.19.255.100/24 dev switch',
  ]);
  const address = '198.19.255.1';
  const engine = await startPrivateEngine(
    `desktop${network.pid}`,
    { pid: network.pid, address, aheadS },
    { port: 2375, address },
  );
  await execa('nsenter', ['-t', String(engine.pid), '-m', 'mount', '-t', 'tmpfs', 'none', account.home]);
  return { host: `tcp://${address}:2375`, socket: engine.host, enter, stop: () => engine.stop().then(network.stop) };
}

/** Runs an engine as the account, in a network without a way out, until its stdin closes. */
async function asUser(account: Account, command: string): Promise<Engine> {
  const host = `unix://${account.home}/run/engine.sock`;
  const script = `mkdir -m 700 run; ${command} & exec 3<&0; { cat <&3; kill $!; } & wait`;
  const env = { XDG_RUNTIME_DIR: `${account.home}/run`, HOST: host, PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };
  // The pid namespace ends what the engine leaves running, such as Podman's pause process.
  const isolated = ['/usr/bin/unshare', '--net', '--pid', '--fork', '--mount-proc', 'sh', '-ec'];
  const prepare = 'ip link set lo up; mount -t tmpfs none /dev/net; mknod -m 666 /dev/net/tun c 10 200; "$@"';
  const engine = account.shell(script, { env }, [...isolated, prepare, 'sh']);
  const stop = async (): Promise<void> => void (await Promise.all([engine.stdin.end(), engine]));
  for (const deadline = Date.now() + READY_TIMEOUT_MS; await probeEngine(engineAt(host)); await delay(200)) {
    if (Date.now() < deadline && engine.nodeChildProcess.exitCode === null) continue;
    await stop();
    throw new Error(`the engine did not start:\n${(await engine).all}`);
  }
  return { host, stop };
}

/** The flags are those of Docker's dockerd-rootless.sh. */
const rootless = (account: Account): Promise<Engine> =>
  asUser(
    account,
    `rootlesskit --net=slirp4netns --disable-host-loopback --port-driver=builtin --copy-up=/etc --copy-up=/run --propagation=rslave \\
      sh -c 'rm -f /run/docker /run/containerd /run/xtables.lock; exec dockerd -H "$HOST"'`,
  );

function podman(account: Account): Promise<Engine> {
  // Without systemd, and without crun, which refuses a mix of cgroup v1 and v2.
  writeFiles(account.home, {
    'containers.conf': '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\n',
  });
  return asUser(account, 'CONTAINERS_CONF="$HOME/containers.conf" podman system service --time=0 "$HOST"');
}

export const ENGINES = { local, desktop, rootless, podman };

/** Stands in for the `node` images of Docker Hub, with this machine's Node, npm and tools. */
export async function addNodeImages({ host, socket }: Engine, tags: readonly string[]): Promise<void> {
  const { entries } = await collectImageFiles(['env', 'mkdir', 'chown', 'chmod', 'ln']);
  const npm = join(realpathSync(findProgram(process.env, 'npm') ?? 'npm'), '../..');
  const below = ['', ...readdirSync(npm, { recursive: true, encoding: 'utf8' })].map((path): TarEntry => {
    const entry = { path: join('npm', path), mode: 0o755 };
    return statSync(join(npm, path)).isFile()
      ? { type: 'file', ...entry, bytes: readFileSync(join(npm, path)) }
      : { type: 'directory', ...entry };
  });
  const all: TarEntry[] = [...entries, ...below, { type: 'link', path: 'usr/bin/npm', target: '/npm/bin/npm-cli.js' }];
  const engine = engineAt(socket ?? host);
  const [tag = '', ...others] = tags;
  const repo = 'docker.io/library/node';
  await awaitProgress(await engine.importImage(tarOf(all), { repo: `${repo}:${tag}` }));
  for (const other of others) await engine.getImage(`${repo}:${tag}`).tag({ repo, tag: other });
}

/** Lists what hearsay left on an engine, whatever its labels. */
export async function leftoversOn({ host, socket }: Engine): Promise<string[]> {
  const engine = engineAt(socket ?? host);
  return [
    ...(await engine.listContainers({ all: true })).flatMap(({ Names: names }) => names),
    ...[...(await engine.listNetworks()), ...((await engine.listVolumes()).Volumes ?? [])].map(
      ({ Name: name }) => name,
    ),
  ].filter((name) => !['bridge', 'host', 'none'].includes(name));
}
