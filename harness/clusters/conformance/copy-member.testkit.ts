/** A member for the tests of copies. It logs what it found at its start, and which process answers at each address. */
import { createSocket } from 'node:dgram';
import { appendFileSync, existsSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';

const PORT = 7000;
const TICK_MS = 40;
/** Counted in ticks, so that a stall of this process makes it forget nobody. */
const MEMORY_TICKS = 10;
const { ID: id = '', HOST: host = '', PEERS: peers = '' } = process.env;

if (!existsSync('absolute')) {
  writeFileSync('starts', '', { mode: 0o600 });
  symlinkSync(realpathSync('starts'), 'absolute');
}
appendFileSync('absolute', `${id};`);
const read = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');
/** Each step adds to both files, so a consistent copy has them at most one apart. */
const isConsistent = [0, 1].includes(read('a').length - read('z').length);
setInterval(() => {
  for (const file of ['a', 'z']) if (id === 'n1') appendFileSync(file, '.');
}, 1);
// The copy of this file takes many steps.
if (id === 'n1') writeFileSync('m', Buffer.alloc(8 << 20, 1));

let tick = 0;
const heard = { udp: new Map<string, number>(), tcp: new Map<string, number>() };
const socket = createSocket('udp4').bind(PORT, host);
socket.on('message', (text, from) => heard.udp.set(`${text}@${from.address}`, tick));
createServer((client) => client.on('data', () => client.write(`${id} `)).on('error', () => {})).listen(PORT, host);

function dial(peer: string): void {
  let answeredAt = tick;
  const client = connect(PORT, peer).on('error', () => {});
  client.on('data', (text) => {
    answeredAt = tick;
    heard.tcp.set(`${String(text).split(' ')[0]}@${peer}`, tick);
  });
  const timer = setInterval(() => {
    socket.send(id, PORT, peer, () => {});
    if (tick - answeredAt <= MEMORY_TICKS) return void client.write('?');
    clearInterval(timer);
    client.destroy();
    dial(peer);
  }, TICK_MS);
}

/** By address: who answered on a connection that has been idle since. */
const idle: Record<string, string> = {};
function dialOnce(peer: string): void {
  const client = connect(PORT, peer).on('error', () => {});
  client.on('data', (text) => (idle[peer] = String(text).trim()));
  client.on('close', () => setTimeout(dialOnce, TICK_MS, peer)).write('?');
}
for (const peer of peers.split(',')) for (const open of [dial, dialOnce]) open(peer);

setInterval(() => {
  tick++;
  const recent = (seen: Map<string, number>) => [...seen].flatMap(([who, at]) => (tick - at < MEMORY_TICKS ? who : []));
  const [udp, tcp] = [recent(heard.udp).sort(), recent(heard.tcp).sort()];
  const address = networkInterfaces().eth0?.[0]?.address;
  const status = { udp, tcp, idle, address, isConsistent, starts: read('starts'), nowMs: Date.now() };
  process.stdout.write(`${JSON.stringify(status)}\n`);
}, TICK_MS);
