/**
 * A replicated store with the ways of discovery that adapter.mjs lists. Heartbeats use UDP port 7000, replication TCP
 * port 7001, and clients TCP port 7100. Each TCP request and response is one line of JSON.
 */
import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';

const { name, address, group, seeds, database, settings } = JSON.parse(process.argv.at(-1));
if (!/^198\.1[89]\./.test(address)) throw new Error('run this only in a test network');
const { discovery, bug, timeoutMs, beats, padding, logsArrivals } = settings;
const [GOSSIP, REPLICATION, CLIENTS, DATABASE] = [7000, 7001, 7100, 5000];
const [GROUP, TICK_MS] = ['239.255.14.9', 100];
const ignore = () => {};

/** By name: the address, the group, and when it was last heard of. */
const peers = new Map();
const isAlive = ({ heardMs }) => performance.now() - heardMs < timeoutMs;
const hear = ({ from, ...peer }) => from !== name && peers.set(from, { ...peer, heardMs: performance.now() });
const servers = () => [...peers.values()].filter((peer) => peer.group !== 'worker');
const self = { from: name, address, group };

function serve(port, respond, host = address) {
  createServer((socket) => {
    const lines = createInterface({ input: socket.on('error', ignore) }).on('error', ignore);
    lines.on('line', (line) => socket.write(`${JSON.stringify(respond(JSON.parse(line)) ?? null)}\n`));
  }).listen(port, host);
}

/** Returns a function that sends a request, and reconnects if the last connection has failed or gone silent. */
function dial(host, port, onResponse, { mayReconnect = true } = {}) {
  let socket;
  return (request) => {
    if (socket === undefined || (socket.destroyed && (mayReconnect || socket.bytesRead === 0))) {
      const own = connect(port, host).on('error', (error) => console.log(`WARN ${host}:${port}: ${error.code}`));
      const watchdog = setTimeout(() => own.destroy(), timeoutMs / 2);
      const lines = createInterface({ input: own }).on('error', ignore);
      lines.on('line', (line) => watchdog.refresh() && onResponse(JSON.parse(line)));
      socket = own;
    }
    if (!socket.destroyed) socket.write(`${JSON.stringify(request)}\n`);
  };
}

/** Holds a lease for each member. Its state is lost with its process. */
function runDatabase() {
  serve(DATABASE, (lease) => {
    if (lease.from !== undefined) hear(lease);
    return [...peers].filter(([, peer]) => isAlive(peer)).map(([from, peer]) => ({ ...peer, from }));
  });
}

function joinThroughDatabase() {
  let heardMs;
  let hasGivenUp = false;
  const renew = dial(database, DATABASE, (leases) => {
    heardMs = performance.now();
    for (const lease of leases) hear(lease);
  });
  setInterval(() => {
    hasGivenUp ||= bug === 'stays-out' && name === 'n2' && performance.now() - heardMs > timeoutMs;
    renew(hasGivenUp ? {} : self);
  }, TICK_MS);
}

function joinAsWorker() {
  const links = new Map();
  const addLinks = (servers) => {
    for (const to of servers.filter((server) => !links.has(server)))
      links.set(to, dial(to, REPLICATION, onResponse, { mayReconnect: bug !== 'no-reconnect' }));
  };
  function onResponse({ known, ...server }) {
    hear(server);
    addLinks(known);
  }
  addLinks(seeds);
  setInterval(() => links.forEach((send) => void send({ peer: self })), TICK_MS);
}

function broadcastAddress() {
  const { netmask } = Object.values(networkInterfaces())
    .flat()
    .find((each) => each.address === address);
  const mask = netmask.split('.');
  return address.replace(/\d+/g, (part) => part | (~mask.shift() & 255));
}

function gossip() {
  const socket = createSocket(bug === 'ipv6' ? 'udp6' : 'udp4');
  const arrivals = [];
  const send = (to, extra) =>
    socket.send(JSON.stringify({ ...self, ...extra, sentMs: Date.now() }).padEnd(padding), GOSSIP, to, ignore);
  socket.on('message', (packet) => {
    const { sentMs, isAnnouncement, known = [], ...peer } = JSON.parse(packet);
    if (isAnnouncement && bug === 'no-merge') return;
    if (logsArrivals && peer.from !== name) arrivals.push([peer.from, sentMs, Date.now()]);
    hear(peer);
    for (const to of known) if (to !== address && peers.size < known.length) send(to);
  });
  socket.bind(GOSSIP, bug === 'loopback' ? '127.0.0.1' : undefined, () => {
    if (discovery === 'multicast' || discovery === 'merge') socket.addMembership(GROUP);
    if (discovery === 'broadcast') socket.setBroadcast(true);
    const everyone = { multicast: GROUP, broadcast: broadcastAddress() }[discovery];
    setInterval(() => {
      const known = servers();
      const alive = known.filter(isAlive).map((peer) => peer.address);
      const all = [...seeds, ...known.map((peer) => peer.address)];
      const targets = everyone ? [everyone] : discovery === 'merge' && peers.size > 0 ? alive : all;
      for (const to of new Set(targets))
        for (let beat = 0; beat < beats; beat++) send(to, !everyone && { known: alive });
      if (discovery === 'merge') send(GROUP, { isAnnouncement: true });
      if (arrivals.length > 0) console.log(JSON.stringify(arrivals.splice(0)));
    }, TICK_MS);
  });
}

/** By key: the value, and the version that orders writes. Broadcasts are keys too. */
const entries = new Map();
const delivered = [];
function merge(update) {
  for (const [key, entry] of update) {
    if (key.startsWith('message ') && !entries.has(key)) delivered.push(entry.value);
    if (entry.version > (entries.get(key)?.version ?? '')) entries.set(key, entry);
  }
}

/** Replication goes on to peers that are marked dead. */
function replicate() {
  const links = new Map();
  serve(REPLICATION, ({ peer, update = [] }) => {
    if (peer !== undefined) hear(peer);
    merge(update);
    return { ...self, known: servers().map((server) => server.address) };
  });
  setInterval(() => {
    for (const { address: to } of entries.size > 0 ? servers() : []) {
      if (!links.has(to)) links.set(to, dial(to, REPLICATION, ignore));
      links.get(to)({ update: [...entries] });
    }
  }, 2 * TICK_MS);
}

function respond({ f, key, value = null }) {
  if (f === 'view')
    return Object.fromEntries([
      [name, 'alive'],
      ...[...peers].map(([peer, state]) => [peer, isAlive(state) ? 'alive' : 'dead']),
    ]);
  if (group === 'worker') throw new Error(`a worker got the request ${f}`);
  if (f === 'deliveries') return delivered;
  if (f === 'read') return entries.get(key)?.value;
  return merge([
    [
      f === 'broadcast' ? `message ${value}` : key,
      { value, version: `${process.hrtime.bigint().toString().padStart(20)} ${name}` },
    ],
  ]);
}

console.log(`${name} starts`);
if (name === 'database') runDatabase();
else {
  if (group === 'worker') joinAsWorker();
  else if (discovery === 'database') joinThroughDatabase();
  else gossip();
  if (group !== 'worker') replicate();
  serve(CLIENTS, respond, bug === 'loopback-api' ? '127.0.0.1' : address);
}
process.on('SIGTERM', () => process.exit());
