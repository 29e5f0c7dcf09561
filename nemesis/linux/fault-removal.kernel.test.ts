/**
 * Runs in private network namespaces with the addresses of two members, and a table and a qdisc that are not hearsay's.
 */
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findFaults, removeFaults } from './fault-removal.ts';
import { ROOT } from './link-qdiscs.ts';
import { leaseRenewal, PacketFilter, QUEUE_RULE } from './packet-filter.ts';
import { localShell, prefixShell } from './shell.ts';

const UNSHARE = ['unshare', '--net'];
const missing = await localShell()
  .run([...UNSHARE, 'sh', '-c', 'nft list tables && iptables -t mangle -S && tc qdisc show'], '')
  .then(() => undefined, String);
if (missing !== undefined) console.warn(`SKIPPED: removal of faults: ${missing}`);

async function namespace(): Promise<readonly string[]> {
  const holder = localShell().start([...UNSHARE, 'sh', '-c', 'echo $$; exec cat']);
  onTestFinished(() => holder.stop());
  return ['nsenter', '--target', await new Promise<string>((resolve) => holder.onLine(resolve)), '--net', '--'];
}

/**
 * Creates a namespace with the address 198.18.7.1. `isReached` tests whether a connection from 198.18.7.2 gets through.
 */
async function member() {
  const [prefix, peer] = [await namespace(), await namespace()];
  const [shell, peerShell] = [prefixShell(prefix), prefixShell(peer)];
  const setUp = (address: string): string => `ip addr add ${address}/24 dev eth0; ip link set eth0 up\n`;
  await shell.run(['sh', '-e'], `ip link add eth0 type veth peer name eth0 netns ${peer[2]}\n${setUp('198.18.7.1')}`);
  await peerShell.run(['sh', '-e'], setUp('198.18.7.2'));
  const connect = `require('net').connect(1, '198.18.7.1').on('error', (e) => console.log(e.code)).setTimeout(500, process.exit)`;
  const isReached = async () => (await peerShell.run([process.execPath, '-e', connect], '')) === 'ECONNREFUSED';
  const run = async (command: readonly string[]) => {
    const { exitCode, stdout, stderr } = await execa('nsenter', [...prefix.slice(1), ...command], { reject: false });
    return { exitCode, stdout, stderr };
  };
  return { shell, run, isReached };
}

const PARTITION = [{ id: 'cut', rule: { verdict: 'drop', share: 1 }, pairs: [['198.18.7.2', '198.18.7.1']] }] as const;
const HOUR_MS = 3_600_000;

describe.skipIf(missing !== undefined)('faults in a network namespace that hearsay does not own', () => {
  it('expire in the kernel with their lease, and resume when it is renewed', async () => {
    const { shell, isReached } = await member();
    const nft = (batch: string) => shell.run(['nft', '-f', '-'], batch);
    await expect.poll(isReached, { timeout: 30_000 }).toBe(true);
    await nft(new PacketFilter(HOUR_MS).batch(PARTITION, []));
    expect(await isReached()).toBe(false);
    await nft(leaseRenewal(200));
    await expect.poll(isReached, { timeout: 30_000 }).toBe(true);
    await nft(leaseRenewal(HOUR_MS));
    expect(await isReached()).toBe(false);
  });

  it.each([
    ['without', ''],
    ['with', 'iptables -t mangle -A PREROUTING -p udp -j MARK --set-mark 7'],
  ])('are found and removed, leaving all else intact, %s a mangle rule of the owner', async (_, ownerRule) => {
    const { shell, run } = await member();
    await shell.run(['sh', '-e'], `nft add table ip hearsayer; tc qdisc add dev lo root handle 1: htb\n${ownerRule}`);
    const state = () => shell.run(['sh', '-e'], 'nft --stateless list ruleset; tc qdisc show');
    const before = await state();
    await shell.run(['nft', '-f', '-'], new PacketFilter(HOUR_MS).batch(PARTITION, []));
    await shell.run(['iptables', ...QUEUE_RULE], '');
    await shell.run(['sh', '-e'], `nft add table ip hearsay_traffic; tc qdisc add dev eth0 root handle ${ROOT} htb`);
    expect(await findFaults(run)).toEqual([
      'nft table ip hearsay',
      'nft table ip hearsay_traffic',
      'NFQUEUE rule in iptables -t mangle',
      `qdisc ${ROOT} on eth0`,
    ]);
    await removeFaults(run);
    expect([await findFaults(run), await state()]).toEqual([[], before]);
  });

  it('are not reported as absent if they cannot be listed', async () => {
    const denied = async () => ({ exitCode: 1, stdout: '', stderr: 'Operation not permitted' });
    await expect(findFaults(denied)).rejects.toThrow('not permitted');
  });
});
