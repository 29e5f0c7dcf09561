/** Concurrent clusters on bridges, as on `docker`, which need more entries than the kernel's neighbour table takes. */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { macAddressOf, type RunNetwork } from '../../clusters/docker/hosts/network.ts';
import { Neighbours, watchNeighbourTables } from '../../clusters/docker/neighbours.ts';

const thresholdFile = (level: number): string => `/proc/sys/net/ipv4/neigh/default/gc_thresh${level}`;
const threshold = (level: number): number => Number(readFileSync(thresholdFile(level), 'utf8'));

/** A new network namespace. One shell runs all its commands, because starting a program is slow under emulation. */
async function createHost() {
  const child = spawn('unshare', ['--net', 'bash'], { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void child.stdin.end());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const bash = async (script: string): Promise<string> => {
    child.stdin.write(`${script}\necho " $?"\n`);
    let output = '';
    while (!/^ \d+$/m.test(output)) output += `${(await lines.next()).value ?? ' 255'}\n`;
    expect(output, script).toMatch(/^ 0$/m);
    return output.replace(/^ 0$/m, '');
  };
  const run: NamespaceShell['run'] = (command, stdin) => bash(`${command.join(' ')} <<'END'\n${stdin}\nEND`);
  await bash('echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6');
  const shell = { run } as NamespaceShell;
  /** No program listens, so the kernel counts each datagram as `NoPorts`. */
  const received = () => Number(/^Udp: \d+ (\d+)/m.exec(readFileSync(`/proc/${child.pid}/net/snmp`, 'utf8'))?.[1]);
  return { pid: child.pid, bash, shell, received, ip: (batch: string) => run(['ip', '-batch', '-'], batch) };
}

async function createCluster(bridges: Awaited<ReturnType<typeof createHost>>, cluster: number, size: number) {
  const at = (last: number): string => `198.18.${cluster}.${last}`;
  const network: RunNetwork = {
    ...{ name: `b${cluster}`, addressOf: (index) => at(10 + index) },
    ...{ driver: at(254), gateway: at(1), broadcast: at(255) },
  };
  const members = Array.from({ length: size }, (_, index) => network.addressOf(index));
  const hosts = await Promise.all(
    [...members, network.driver].map(async (address) => ({ address, ...(await createHost()) })),
  );
  const links = hosts.map(({ address, pid }, index) => {
    const peer = `name eth0 address ${macAddressOf(address)} netns ${pid}`;
    return `link add v${cluster}-${index} master ${network.name} up type veth peer ${peer}`;
  });
  await bridges.ip([`link add ${network.name} up type bridge`, ...links].join('\n'));
  for (const { ip, address } of hosts) await ip(`addr add ${address}/24 dev eth0\nlink set eth0 up\nlink set lo up`);
  const slots = hosts
    .slice(0, size)
    .map(({ address, shell }, index) => [`n${index + 1}`, { address, spareAddress: at(110 + index), shell }] as const);
  const neighbours = new Neighbours(new Map(slots), network, true);
  for (const { address, shell } of hosts) await neighbours.open(address, shell);
  return { hosts, neighbours };
}

async function expectRoomFor(count: number, size: number): Promise<void> {
  // Each member exchanges datagrams with the others and with the driver.
  const pairs = count * size * (size + 1);
  expect(pairs).toBeGreaterThan(threshold(3));
  const bridges = await createHost();
  const countTableFulls = await watchNeighbourTables([bridges.shell]);
  const clusters = [];
  for (let cluster = 0; cluster < count; cluster++) clusters.push(await createCluster(bridges, cluster, size));
  const send = (addresses: readonly string[]) =>
    `for to in ${addresses.join(' ')}; do echo > /dev/udp/$to/7946; done 2> /dev/null; true`;
  for (const { hosts } of clusters)
    for (const { bash, address } of hosts)
      await bash(send(hosts.map((peer) => peer.address).filter((peer) => peer !== address)));
  const received = clusters.flatMap(({ hosts }) => hosts).map((host) => host.received);
  await expect.poll(() => received.reduce((sum, read) => sum + read(), 0), { timeout: 10_000 }).toBe(pairs);
  expect(await countTableFulls()).toBeUndefined();

  // A killed member is unreachable, whereas a failed host is silent until it recovers.
  const { hosts, neighbours } = clusters[0] as (typeof clusters)[number];
  const [peer, victim] = hosts as [(typeof hosts)[number], (typeof hosts)[number]];
  await victim.ip('link delete eth0');
  const entry = () => peer.bash(`ip neigh show ${victim.address}`);
  await neighbours.setHostDown('n2', true);
  expect(await entry()).toContain('PERMANENT');
  await neighbours.setHostDown('n2', false);
  expect(await peer.bash(`(: > /dev/tcp/${victim.address}/7946) 2>&1; true`)).toContain('No route to host');
  expect(await entry()).toContain('extern_learn');

  // Another program fills the table.
  await bridges.ip('link add other up type bridge\naddr add 198.19.0.1/16 dev other');
  await bridges.bash(send([`198.19.{1..${Math.ceil(pairs / 250)}}.{1..250}`]));
  // The kernel removes a namespace only later, and the next test may need the room.
  await bridges.ip('link delete other');
  expect(await countTableFulls()).toBeGreaterThan(0);
}

describe("the clusters of a real system lose no datagram, and leave the table's room to others", () => {
  it('with a sixteenth of the default limits', async () => {
    for (const level of [1, 2, 3]) {
      const usual = threshold(level);
      writeFileSync(thresholdFile(level), String(usual / 16));
      onTestFinished(() => writeFileSync(thresholdFile(level), String(usual)));
    }
    await expectRoomFor(2, 6);
  });

  it('with the default limits', { tags: ['slow'] }, async () => {
    expect(threshold(3)).toBe(1024);
    await expectRoomFor(3, 20);
  });
});
