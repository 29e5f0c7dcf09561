/**
 * Members whose traffic does not go between their own addresses, and healthy ones whose other traffic looks similar.
 */
import { execa } from 'execa';
import { describe, it } from 'vitest';
import { skipLoudly, whyNoPrivateEngine } from '../../../harness/clusters/docker/engine.testkit.ts';
import { type NamespaceShell, shellOfPid } from '../../../nemesis/linux/shell.ts';
import { detectBypass } from '../attached/bypass-detector.ts';

const SUBNET = '198.18.174';
const WAIT_MS = 90_000;

/**
 * Starts the programs of the hosts a, b and `other`, which is no member. All traffic stays on their bridge, and ends
 * with stdin.
 */
const PRELUDE = `
const [net, dgram] = [require('node:net'), require('node:dgram')];
const [a, b, other] = [2, 3, 4].map((host) => '${SUBNET}.' + host);
const ignore = () => undefined;
process.stdin.on('end', process.exit).resume();
setTimeout(process.exit, ${WAIT_MS});
const often = (action) => setInterval(action, 100);
const udp = dgram.createSocket('udp6').on('error', ignore).bind(7000);
const send = (text, to) => udp.send(text, 7000, to.includes(':') ? to : '::ffff:' + to, ignore);
const serve = (handle) => net.createServer((socket) => handle(socket.on('error', ignore))).listen(7000);
const request = (text, to) => net.connect(7000, to).on('error', ignore).end(text).resume();
const gossip = (to) => often(() => send('alive', to));
`;
const long = (text: string): string => JSON.stringify(text.padEnd(40, '-'));

/** By case: the programs of a, b and `other`, and the address of the bypass. */
const CASES: readonly (readonly [string, string, string, string, string | undefined])[] = [
  [
    'a TCP proxy',
    `often(() => request(${long('ping from a')}, other))`,
    'serve((socket) => socket.resume())',
    `serve((socket) => socket.pipe(net.connect(7000, b).on('error', ignore)))`,
    `${SUBNET}.4`,
  ],
  [
    'a UDP relay of equal, short heartbeats',
    'gossip(other)',
    'gossip(other)',
    `udp.on('message', (text, { address }) => send(text, address.endsWith(a) ? b : a))`,
    `${SUBNET}.4`,
  ],
  ['IPv6', `gossip('fd00:174::3')`, '', '', 'fd00:174::3'],
  [
    'a proxy of members that have been quiet for a while',
    `setTimeout(() => gossip(other), 5000)`,
    '',
    `udp.on('message', (text) => send(text, b))`,
    `${SUBNET}.4`,
  ],
  [
    'a host that calls quiet members, and that they call',
    `serve((socket) => socket.resume().end(${long('ok')})); often(() => request(${long('webhook')}, other))`,
    `serve((socket) => socket.resume().end(${long('ok')})); often(() => request(${long('webhook')}, other))`,
    `serve((socket) => socket.resume().end(${long('thanks')})); often(() => [a, b].map((to) => request(${long('get')}, to)))`,
    undefined,
  ],
  [
    'a client whose keepalives members echo',
    'gossip(b); serve((socket) => socket.pipe(socket))',
    'gossip(a); serve((socket) => socket.pipe(socket))',
    `often(() => [a, b].map((to) => request(${long('keepalive')}, to)))`,
    undefined,
  ],
];

describe.skipIf(skipLoudly('detectBypass', whyNoPrivateEngine()))('detectBypass', () => {
  /** Returns a new network namespace, which lasts as long as its program. */
  async function startNamespace() {
    const program = execa('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { reject: false });
    await new Promise((resolve) => program.stdout.once('data', resolve));
    return { pid: program.pid ?? 0, shell: shellOfPid(program.pid ?? 0), end: () => program.stdin.end() };
  }

  it.concurrent.for(CASES)('with %s', async ([, a, b, other, via], { expect, onTestFinished }) => {
    const bridge = await startNamespace();
    onTestFinished(() => void bridge.end());
    await bridge.shell.run(['ip', 'link', 'add', 'switch', 'up', 'type', 'bridge'], '');
    const shells: NamespaceShell[] = [];
    for (const host of [2, 3, 4]) {
      const { pid, shell, end } = await startNamespace();
      onTestFinished(() => void end());
      const link = `link add port${host} up master switch type veth peer name eth0 netns ${pid}`;
      await bridge.shell.run(['ip', ...link.split(' ')], '');
      const setup = `link set eth0 up\naddr add ${SUBNET}.${host}/24 dev eth0\naddr add fd00:174::${host}/64 dev eth0 nodad`;
      await shell.run(['ip', '-batch', '-'], setup);
      shells.push(shell);
    }
    for (const [index, source] of [a, b, other].entries()) {
      const program = (shells[index] as NamespaceShell).start([
        process.execPath,
        '-e',
        `${PRELUDE}${source}; console.log()`,
      ]);
      onTestFinished(() => program.stop());
      await new Promise((resolve, reject) => {
        program.onLine(resolve);
        void program.ended.then(reject);
      });
    }
    const members = new Map(['a', 'b'].map((name, index) => [name, shells[index] as NamespaceShell]));
    const detector = detectBypass(members, [`${SUBNET}.2`, `${SUBNET}.3`], [`${SUBNET}.9`]);
    onTestFinished(async () => void (await detector.stop()));
    expect(await detector.find()).toBe(via && `traffic between a and b goes through ${via}`);
    // Finding nothing means something only if there was traffic to compare.
    expect(await shells[1]?.run(['nft', 'list set inet hearsay_bypass flows'], '')).toContain('7000');
  });
});
