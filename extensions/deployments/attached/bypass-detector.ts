/**
 * Finds traffic between members that packet faults would miss, because it does not go from one member's address to
 * another's. Addresses cannot tell a proxy from a client, so all other payloads are hashed: one that leaves a member
 * and arrives at another is a bypass.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';

const TABLE = 'inet hearsay_bypass';
/** nft reads only at fixed offsets, so it hashes parts of the longest of these prefixes that a payload has. */
const PREFIX_BYTES = [256, 192, 128, 96, 64, 48, 32, 24, 16, 8, 4, 2];
/** Several gossip intervals, and longer while a member has not heard from another directly. */
const [MIN_WAIT_S, MAX_WAIT_S] = [3, 10];

function recordRule(set: string, ip: string, peer: string, bytes: number): string {
  const size = Math.min(bytes, 16);
  // Beside an IPv6 address, nft's registers have room for only two parts.
  const offsets = [0, Math.min(32, (bytes - size) / 2), bytes - size].slice(ip === 'ip6' ? 1 : 0);
  const hash = `jhash ${offsets.map((offset) => `@ih,${8 * offset},${8 * size}`).join(' . ')} mod 4294967295 seed 1`;
  // Short TCP payloads, such as `+OK`, are often equal by chance.
  return `meta l4proto { udp${bytes < 16 ? '' : ', tcp'} } add @${set} { ${hash} . meta length . meta l4proto . ${ip} ${peer} } accept;`;
}

/**
 * The kernel removes an `owner` table when nft exits. Tunnels are skipped: their own packets may go between the
 * members' addresses.
 */
function rulesOf(members: readonly string[], driver: readonly string[]): string {
  const set = (name: string, key: string) => `set ${name} { typeof ${key}; flags dynamic; size 16384; };`;
  const perFamily = (text: (ip: string) => string) => `${text('ip')} ${text('ip6')}`;
  // The rate limit keeps busy clients from filling the sets.
  const chain = (name: string, hook: string, skipped: string, peer: string): string => `
    ${perFamily((ip) => set(`${name}_${ip}`, `meta mark . meta length . meta l4proto . ${ip} ${peer}`))}
    chain ${name} { type filter hook ${hook} priority 0; ${skipped} accept; ip ${peer} { ${driver} } accept;
      ip saddr { ${members} } ip daddr { ${members} } counter accept;
      update @flows { th sport . th dport limit rate over 20/second burst 20 packets } accept;
      ${perFamily((ip) => PREFIX_BYTES.map((bytes) => recordRule(`${name}_${ip}`, ip, peer, bytes)).join(' '))} };`;
  return `add table ${TABLE} { flags owner; ${set('flows', 'th sport . th dport')}
    ${chain('sent', 'postrouting', 'meta oiftype != ether', 'daddr')}
    ${chain('received', 'input', 'meta iiftype != ether accept; meta pkttype != host', 'saddr')} }`;
}

/** `sent` and `received` map a payload's hash, length and protocol number to the address at the other end. */
async function read([name, shell]: readonly [string, NamespaceShell]) {
  const listing = await shell.run(['nft', '--numeric', `list table ${TABLE}`], '').catch(() => '');
  const payloadsIn = (chain: string) => {
    const sets = listing.match(new RegExp(`set ${chain}_ip6? {[^}]*`, 'g'))?.join() ?? '';
    return new Map([...sets.matchAll(/(0x\w+ \. \d+ \. \d+) \. ([\w.:]+)/g)].map(([, key = '', peer]) => [key, peer]));
  };
  const hasHeard = /chain received .*counter packets [1-9]/s.test(listing);
  return { name, sent: payloadsIn('sent'), received: payloadsIn('received'), hasHeard };
}

/**
 * Records in the members' network namespaces until `stop`. `find` describes one bypass; on a kernel before 5.16 it
 * finds none.
 */
export function detectBypass(shells: ReadonlyMap<string, NamespaceShell>, ...addresses: Parameters<typeof rulesOf>) {
  const programs = [...shells.values()].map((shell) => shell.start(['nft', '--interactive']));
  for (const program of programs) program.write(rulesOf(...addresses).replaceAll('\n', ' '));
  let waitedS = 0;
  async function find(): Promise<string | undefined> {
    const members = await Promise.all([...shells].map(read));
    for (const { name, sent, received } of members)
      for (const [payload, via] of sent) {
        // A TCP payload that its sender also receives may be a keepalive that all clients use.
        if (payload.endsWith(' 6') && received.has(payload)) continue;
        const receiver = members.find((other) => other.name !== name && other.received.has(payload));
        if (receiver !== undefined)
          return `traffic between ${[name, receiver.name].sort().join(' and ')} goes through ${via}`;
      }
    const isDone = waitedS++ >= (members.every(({ hasHeard }) => hasHeard) ? MIN_WAIT_S : MAX_WAIT_S);
    return isDone ? undefined : delay(1000).then(find);
  }
  return { find, stop: () => Promise.all(programs.map((program) => program.stop())) };
}
