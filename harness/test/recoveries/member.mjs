/** Sends its one value to all peers every 100 ms. With a BUG, a pause breaks it until its next restart. */
import { createSocket } from 'node:dgram';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

const { NAME, HOST, PEERS, BUG } = process.env;
const values = { [NAME]: existsSync('value') ? readFileSync('value', 'utf8') : '' };
const heardAt = {};
let broken;
let tickAt = Date.now();

const socket = createSocket('udp4').bind(7000, HOST);
socket.on('message', (data) => {
  const [name, value] = JSON.parse(data);
  heardAt[name] = Date.now();
  if (broken !== 'data') values[name] = value;
});
setInterval(() => {
  if (Date.now() - tickAt > 1500) {
    broken = BUG;
    console.log('was paused');
  }
  tickAt = Date.now();
  for (const peer of PEERS.split(' ')) socket.send(JSON.stringify([NAME, values[NAME]]), 7000, peer, () => {});
}, 100);

function answer({ operation, key, value = '' }) {
  const statusOf = ([name, at]) => [name, broken !== 'view' && Date.now() - at < 1000 ? 'alive' : 'dead'];
  if (operation === 'view') return { ...Object.fromEntries(Object.entries(heardAt).map(statusOf)), [NAME]: 'alive' };
  if (broken === 'service') return { type: 'fail', error: 'broken' };
  if (operation === 'read') return { type: 'ok', value: { value: values[key] || null } };
  values[NAME] = value;
  writeFileSync('value.new', value);
  renameSync('value.new', 'value');
  return { type: 'ok' };
}

createServer(({ url }, response) => {
  response.end(JSON.stringify(answer(JSON.parse(decodeURIComponent(url.slice(1))))));
}).listen(8080, HOST);
