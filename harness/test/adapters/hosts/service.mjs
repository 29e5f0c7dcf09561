// Members exchange heartbeats and send each message to all peers once. They know each other only by host name.
import { execFile, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { lookup, resolve4 } from 'node:dns/promises';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';

const { address, peers, seedName, multicast, sendsMdns, losesMessages, hasDaemon, survivesCrash } = JSON.parse(
  process.env.OPTIONS,
);
if (!/^198\.1[89]\./.test(address)) throw new Error('run this only in a test network');
const GROUP = '239.255.77.1';
const name = hostname();
const ignore = () => {};
const log = (what, value) => console.log(`${what}: ${value}`);

if (existsSync('lock') && !survivesCrash) throw new Error('the last stop was not clean');
writeFileSync('lock', '');
process.on('SIGTERM', () => {
  renameSync('lock', 'unlocked');
  process.exit(0);
});

const heardAt = new Map();
const subscribers = new Set();
const socket = createSocket('udp4').bind(7000, () => {
  socket.setMulticastInterface(address);
  socket.addMembership(GROUP, address);
});
function send(message) {
  const isToGroup = multicast === 'all' || (multicast === 'messages' && message !== undefined);
  for (const to of isToGroup ? [GROUP] : peers) socket.send(JSON.stringify({ from: name, message }), 7000, to, ignore);
  if (sendsMdns) socket.send('query', 5353, '224.0.0.251', ignore);
}
function deliver(message) {
  for (const subscriber of subscribers) subscriber.write(`${message}\n`);
}
setInterval(send, 200);
socket.on('message', (packet) => {
  const { from, message } = JSON.parse(packet);
  if (from === name) return;
  heardAt.set(from, performance.now());
  if (message !== undefined && !losesMessages) deliver(message);
});

createServer(async (request, response) => {
  if (request.url === '/members') {
    const statuses = [...heardAt].map(([peer, time]) => [peer, performance.now() - time < 3000 ? 'alive' : 'dead']);
    return response.end(JSON.stringify({ ...Object.fromEntries(statuses), [name]: 'alive' }));
  }
  if (request.method === 'GET') {
    subscribers.add(response.on('close', () => subscribers.delete(response)));
    return response.flushHeaders();
  }
  const message = await text(request);
  deliver(message);
  send(message);
  response.end();
}).listen(8080, address);

// The rest logs what the member sees of its host.
log('identity', [name, process.env.HOSTNAME, (await lookup(name)).address === address]);
if (process.env.STORE) log('store resolves', (await lookup('store')).address === process.env.STORE);
if (hasDaemon) {
  const stat = existsSync('daemon') && `/proc/${readFileSync('daemon')}/stat`;
  if (stat) log('daemon survived', existsSync(stat) && !readFileSync(stat, 'utf8').includes(') Z '));
  writeFileSync('daemon', `${spawn('sleep', ['300'], { detached: true, stdio: 'ignore' }).pid}`);
}
createTcpServer((connection) => connection.on('error', ignore)).listen(7001, address);
setInterval(() => {
  for (const host of [...peers, seedName ?? []].flat()) resolve4(host).then((found) => log(host, found), ignore);
  const connection = connect(7001, peers[0], () => {
    execFile('ss', ['-Hti', 'state', 'established', 'sport = 7001 or dport = 7001'], (_, sockets) => {
      for (const [, algorithm] of sockets.matchAll(/^\s+(\w+) wscale/gm)) log('congestion control', algorithm);
      connection.destroy();
    });
  }).on('error', ignore);
}, 500);
