// A broadcast service with a bounded degree, as gossipsub and HyParView have. A member forwards each new message once,
// over UDP, to its NEIGHBOURS. So every member sends min(members - 1, degree) copies of every message.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';

const { SELF, NEIGHBOURS, BUSY_MS } = process.env;
const seen = new Set();
const subscribers = new Set();
const gossip = createSocket({ type: 'udp4', recvBufferSize: 1 << 20 }).on('message', (data) => receive(`${data}`));
gossip.bind(7001, SELF);

const cpuMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
function burn() {
  for (const until = cpuMs() + Number(BUSY_MS); cpuMs() < until;);
}
if (Number(BUSY_MS) > 0) setInterval(burn, 100);

const send = (socket, message) => socket.write(`${JSON.stringify(message)}\n`);

function receive(value) {
  if (seen.has(value)) return;
  seen.add(value);
  for (const neighbour of NEIGHBOURS.split(',')) gossip.send(value, 7001, neighbour, () => {});
  for (const socket of subscribers) send(socket, { delivered: value });
}

createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => {}).on('close', () => subscribers.delete(socket));
  createInterface({ input: socket })
    .on('error', () => {})
    .on('line', (line) => {
      const { id, f, value } = JSON.parse(line);
      if (f === 'subscribe') subscribers.add(socket);
      if (f === 'publish') receive(value);
      send(socket, { id });
    });
}).listen(7000, SELF);
