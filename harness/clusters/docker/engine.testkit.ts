/**
 * Test support: private Docker engines. Each has its own network and mount namespaces and keeps its files in a
 * temporary directory, so the host is left unchanged. They exit with the process that started them, however it dies.
 *
 * HEARSAY_TEST_ENGINE names a directory with an alternative dockerd and, if needed, runc. An engine.json there holds
 * the daemon's settings, in the format of /etc/docker/daemon.json.
 */
import {
  accessSync,
  constants,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { engineAt } from './engine/engine.ts';
import { RUN_LABEL } from './engine/labels.ts';

export interface TestEngine {
  /** Address in DOCKER_HOST format. */
  readonly host: string;
  stop(): Promise<void>;
}

/**
 * Command prefix that runs the controller in a new pid namespace. It cannot see members' processes there, so it uses
 * only the Engine API, as it would with a remote engine.
 */
export const AS_IF_REMOTE = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];

/** An engine started by the tests. */
export interface PrivateEngine extends TestEngine {
  /** A process in the engine's network namespace. */
  readonly pid: number;
  /** Parent cgroup of the engine's containers. */
  readonly cgroup: string;
}

const PROGRAMS = ['dockerd', 'containerd', 'runc', 'unshare', 'ip'];
const BIN_DIRECTORIES = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];
const READY_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 100;
const CGROUPS = '/sys/fs/cgroup';

/** Returns why no engine is available to tests, or undefined if one is. */
export function whyNoEngine(): string | undefined {
  return process.env.DOCKER_HOST ? undefined : whyNoPrivateEngine();
}

/** Returns why tests cannot start a private engine, regardless of DOCKER_HOST. */
export function whyNoPrivateEngine(): string | undefined {
  const missing = missingPrograms(PROGRAMS);
  if (missing.length > 0) return `no ${missing.join(', ')} (Debian: apt-get install docker.io), and no DOCKER_HOST`;
  return process.getuid?.() === 0 ? undefined : 'starting an engine needs root, and there is no DOCKER_HOST';
}

function missingPrograms(programs: readonly string[]): string[] {
  return programs.filter((program) => !BIN_DIRECTORIES.some((dir) => isExecutable(join(dir, program))));
}

/** Returns whether to skip, and prints a warning with the reason if so. */
export function skipLoudly(what: string, why = whyNoEngine()): boolean {
  if (why !== undefined) console.warn(`SKIPPED: ${what}: ${why}`);
  return why !== undefined;
}

/**
 * Returns why tests cannot start a Swarm of private engines, or undefined if they can. DOCKER_HOST does not help here.
 */
export function whyNoSwarm(): string | undefined {
  const missing = missingPrograms([...PROGRAMS, 'nsenter']);
  if (missing.length > 0) return `no ${missing.join(', ')} (Debian: apt-get install docker.io)`;
  if (process.getuid?.() !== 0) return 'starting engines needs root';
  const { failed, stderr, shortMessage } = execaSync(
    'unshare',
    [...ISOLATION_FLAGS, ...clockOffsetFlags(1), ...VXLAN_PROBE],
    { reject: false },
  );
  return failed ? `no namespace with a clock and a vxlan device of its own: ${stderr || shortMessage}` : undefined;
}

const ISOLATION_FLAGS = ['--net', '--mount'];
const VXLAN_PROBE = ['ip', 'link', 'add', 'probe', 'type', 'vxlan', 'id', '1', 'dstport', '4789', 'dev', 'lo'];

/** Returns `unshare` flags for a time namespace whose monotonic clock is `seconds` ahead. */
function clockOffsetFlags(seconds: number): string[] {
  return ['--time', '--monotonic', String(seconds)];
}

/** Uses the engine in DOCKER_HOST, or starts a private one. `name` distinguishes the engines of one process. */
export async function startTestEngine(name = 'engine'): Promise<TestEngine> {
  const dockerHost = process.env.DOCKER_HOST;
  return dockerHost ? { host: dockerHost, stop: async () => undefined } : startPrivateEngine(name);
}

/** Connects an engine's network namespace to the virtual switch. */
interface SwitchLink {
  /** A process in the switch's network namespace. */
  readonly pid: number;
  /** The engine's address in the switch's /24 subnet. */
  readonly address: string;
  /** Offset of the engine's monotonic clock in seconds, to simulate a separate machine. */
  readonly aheadS: number;
}

/** An additional TCP port that the engine listens on, in its namespace. */
interface TcpPort {
  readonly port: number;
  /** By default loopback. */
  readonly address?: string;
  /** Enables mutual TLS: the directory with ca.pem, server.pem and server-key.pem. */
  readonly certificates?: string;
}

function tcpListenFlags({ port, address = '127.0.0.1', certificates }: TcpPort): string {
  const tls = `--tlsverify --tlscacert=${certificates}/ca.pem --tlscert=${certificates}/server.pem --tlskey=${certificates}/server-key.pem`;
  return `-H tcp://${address}:${port} ${certificates === undefined ? '--tls=false' : tls}`;
}

/** Starts a private engine whose network namespace has only loopback and the optional link to a switch. */
export async function startPrivateEngine(name: string, link?: SwitchLink, tcp?: TcpPort): Promise<PrivateEngine> {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-engine-'));
  const cgroup = `hearsay-${name}-${process.pid}`;
  const host = `unix://${join(dir, 'docker.sock')}`;
  const engineDir = process.env.HEARSAY_TEST_ENGINE;
  if (engineDir && !isExecutable(join(engineDir, 'dockerd')))
    throw new Error(`HEARSAY_TEST_ENGINE: no dockerd in ${engineDir}`);
  const settings = join(engineDir ?? '', 'engine.json');
  writeFileSync(join(dir, 'engine.json'), engineDir && existsSync(settings) ? readFileSync(settings) : '{}');
  const clock = link === undefined ? [] : clockOffsetFlags(link.aheadS);
  const engine = execa('unshare', [...ISOLATION_FLAGS, ...clock, 'sh', '-c', SCRIPT], {
    env: {
      PATH: [...(engineDir ? [engineDir] : []), ...BIN_DIRECTORIES].join(':'),
      ENGINE_DIR: dir,
      CGROUP: cgroup,
      HOST: host,
      SWITCH: String(link?.pid ?? ''),
      ADDRESS: link?.address ?? '',
      TCP: tcp === undefined ? '' : tcpListenFlags(tcp),
    },
    stdin: 'pipe',
    stdout: { file: join(dir, 'engine.log'), append: true },
    stderr: 'inherit',
    reject: false,
    // Keep terminal signals away from the engine, which needs an orderly shutdown.
    detached: true,
    cleanup: false,
  });
  engine.stdin.on('error', () => undefined);
  const stop = async (): Promise<void> => {
    engine.stdin.end();
    await engine;
    rmSync(dir, { recursive: true, force: true });
    removeCgroups(cgroup);
  };
  let ended = false;
  void engine.then(() => {
    ended = true;
  });
  const deadline = Date.now() + READY_TIMEOUT_MS;
  while (!(await isResponding(host))) {
    if (ended || Date.now() > deadline) {
      const log = readFileSync(join(dir, 'engine.log'), 'utf8').slice(-2000);
      await stop();
      throw new Error(`the test engine did not come up:\n${log}`);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  return { host, stop, pid: Number(readFileSync(join(dir, 'pid'), 'utf8')), cgroup };
}

/** Lists hearsay's containers, networks and volumes on an engine. */
export async function leftoversOf(host: string): Promise<string[]> {
  const engine = engineAt(host);
  const filters = { filters: { label: [RUN_LABEL] } };
  const { Volumes: volumes } = await engine.listVolumes(filters);
  return [
    ...(await engine.listContainers({ all: true, ...filters })).map(({ Names: names }) => `container ${names[0]}`),
    ...(await engine.listNetworks(filters)).map(({ Name: name }) => `network ${name}`),
    ...(volumes ?? []).map(({ Name: name }) => `volume ${name}`),
  ];
}

/**
 * Runs dockerd until stdin closes; remaining containers stop with it, and mounts vanish with the mount namespace. With
 * `--bridge=none` and no iptables, only the networks that runs create exist.
 */
const SCRIPT = `
ip link set lo up
if [ -n "$SWITCH" ]; then
  nsenter -t "$SWITCH" -n ip link add "port$$" type veth peer name eth0 netns $$
  nsenter -t "$SWITCH" -n ip link set "port$$" master switch up
  ip addr add "$ADDRESS/24" dev eth0
  ip link set eth0 up
fi
dockerd --bridge=none --iptables=false --ip6tables=false --shutdown-timeout=2 --cgroup-parent="/$CGROUP" -H "$HOST" $TCP \\
  --data-root="$ENGINE_DIR/data" --exec-root="$ENGINE_DIR/exec" --pidfile="$ENGINE_DIR/pid" --config-file="$ENGINE_DIR/engine.json" \\
  </dev/null 2>&1 &
engine=$!
exec 3<&0
# The waiter stays until it is killed. Otherwise another process could get its pid while the engine shuts down.
{ cat <&3 >/dev/null; kill $engine 2>/dev/null; exec sleep 3600; } &
waiter=$!
wait $engine
kill $waiter 2>/dev/null
rm -rf "$ENGINE_DIR/exec" "$ENGINE_DIR/data" 2>/dev/null
`;

/** Engines that simulate separate machines connected by one switch. */
export interface TestSwarm {
  /** All engines but the last form a Swarm, managed by the first. The last is in no Swarm. */
  readonly engines: readonly TestEngine[];
  stop(): Promise<void>;
}

const SWITCH_SUBNET = '198.19.255';
const SWARM_PORT = 2377;
/** Offset between the monotonic clocks of consecutive engines, in seconds. */
const CLOCK_STEP_S = 1000;

/** Starts a network namespace that has only the bridge `switch`. */
export async function startSwitch(): Promise<{ readonly pid: number; stop(): Promise<void> }> {
  const holder = execa('unshare', ['--net', 'sh', '-c', SWITCH_SCRIPT], {
    stdin: 'pipe',
    stderr: 'inherit',
    reject: false,
    detached: true,
    cleanup: false,
  });
  const pid = await new Promise<number>((resolve, reject) => {
    holder.stdout.once('data', () => resolve(holder.pid ?? 0));
    void holder.then(() => reject(new Error('there is no namespace for a switch')));
  });
  return { pid, stop: async () => void (await Promise.all([holder.stdin.end(), holder])) };
}

/** Starts a Swarm of `count` engines, plus one engine outside it. */
export async function startTestSwarm(count: number): Promise<TestSwarm> {
  const { pid, stop: stopSwitch } = await startSwitch();
  const engines: TestEngine[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(engines.map((engine) => engine.stop()));
    await stopSwitch();
  };
  try {
    const addresses = Array.from({ length: count + 1 }, (_, i) => `${SWITCH_SUBNET}.${i + 1}`);
    // Start sequentially: each starting engine keeps two CPUs busy.
    for (const [i, address] of addresses.entries())
      engines.push(await startPrivateEngine(`engine${i + 1}`, { pid, address, aheadS: i * CLOCK_STEP_S }));
    await joinSwarm(engines.slice(0, count), addresses);
    return { engines, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

const SWITCH_SCRIPT = 'ip link add switch type bridge && ip link set switch up && echo ready && cat >/dev/null';

async function joinSwarm(engines: readonly TestEngine[], addresses: readonly string[]): Promise<void> {
  const [first, ...others] = engines.map(({ host }) => engineAt(host));
  if (first === undefined) return;
  const addressesOf = (i: number) => ({
    ListenAddr: `${addresses[i]}:${SWARM_PORT}`,
    AdvertiseAddr: addresses[i],
    DataPathAddr: addresses[i],
  });
  await first.swarmInit({ ...addressesOf(0), ForceNewCluster: false, Spec: {} });
  const { JoinTokens: tokens } = (await first.swarmInspect()) as { JoinTokens: { readonly Worker: string } };
  for (const [i, engine] of others.entries()) {
    await engine.swarmJoin({
      ...addressesOf(i + 1),
      RemoteAddrs: [`${addresses[0]}:${SWARM_PORT}`],
      JoinToken: tokens.Worker,
    });
  }
  const deadline = Date.now() + READY_TIMEOUT_MS;
  const areReady = async (): Promise<boolean> => {
    const nodes = (await first.listNodes()) as readonly { readonly Status: { readonly State: string } }[];
    return nodes.filter(({ Status: status }) => status.State === 'ready').length === engines.length;
  };
  while (!(await areReady())) {
    if (Date.now() > deadline) throw new Error('the test engines did not become one Swarm');
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}

async function isResponding(host: string): Promise<boolean> {
  try {
    await engineAt(host).ping();
    return true;
  } catch {
    return false;
  }
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Removes the empty cgroup `name` from each cgroup v1 hierarchy, or from the unified one. */
function removeCgroups(name: string): void {
  const parents = [CGROUPS, ...(existsSync(CGROUPS) ? readdirSync(CGROUPS).map((part) => join(CGROUPS, part)) : [])];
  for (const parent of parents) {
    try {
      rmdirSync(join(parent, name));
    } catch {
      // This hierarchy has no such cgroup.
    }
  }
}
