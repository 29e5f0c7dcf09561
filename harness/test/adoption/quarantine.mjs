/** Members exchange heartbeats, and drop one that is silent for 1 s. Those in `slow` are readmitted only after 4 s. */
import { createSocket } from 'node:dgram';
import { createServer } from 'node:http';

const { name, address, others, slow } = JSON.parse(process.argv[2]);
const peers = new Map();
const isSilent = ({ heardAt }) => performance.now() - heardAt > 1000;

const socket = createSocket('udp4').bind(7000, address);
socket.on('message', (packet) => {
  const [sender, heardAt] = [String(packet), performance.now()];
  const peer = peers.get(sender) ?? { heardAt, listedAt: 0 };
  peers.set(sender, { heardAt, listedAt: isSilent(peer) && slow.includes(sender) ? heardAt + 4000 : peer.listedAt });
});
setInterval(() => {
  for (const other of others) socket.send(name, 7000, other.address, () => undefined);
}, 100);

createServer((_request, response) => {
  const listed = [...peers].filter(([, peer]) => !isSilent(peer) && peer.listedAt <= performance.now());
  response.end(JSON.stringify([name, ...listed.map(([peer]) => peer)]));
}).listen(8080, address);
