// A message bus without a member list. Each line from a client goes to the clients of all PEERS, and not back to this
// member's own. FLAW: every fifth message is lost (`drop`), repeated (`duplicate`) or changed (`garble`).
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';

const { PEERS = '', FLAW = '' } = process.env;
const clients = new Set();
let received = 0;
const socket = createSocket('udp4', (text) => {
  const flawed = { drop: [], duplicate: [text, text], garble: [`${text}!`] }[FLAW];
  for (const line of (++received % 5 === 0 && flawed) || [text])
    for (const client of clients) client.write(`${line}\n`);
}).bind(7000);
createServer({ noDelay: true }, (client) => {
  clients.add(client.on('close', () => clients.delete(client)));
  createInterface(client)
    .on('error', () => {})
    .on('line', (line) => {
      for (const peer of PEERS.split(',')) socket.send(line, 7000, peer, () => {});
    });
  client.on('error', () => {});
}).listen(8080);
