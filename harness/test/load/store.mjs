// Last write wins. Once a second, each member pushes its whole state to the next peer in turn.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const { HOST, NAME, PEERS } = process.env;
const [state, heard, peers] = [{}, new Map(), PEERS.split(',')];
let turn = 0;
setInterval(() => {
  const options = { method: 'POST', body: JSON.stringify(state), signal: AbortSignal.timeout(2000) };
  fetch(`http://${peers[turn++ % peers.length]}:8080/sync/${NAME}`, options)
    .then((response) => response.text())
    .catch(() => {});
}, 1000);
createServer(async (request, response) => {
  const [, path, key] = request.url.split('/');
  const body = await text(request).catch(() => '');
  if (path === 'members') {
    const view = [...heard].map(([name, time]) => [name, Date.now() - time < 1500 * peers.length ? 'alive' : 'dead']);
    return response.end(JSON.stringify({ ...Object.fromEntries(view), [NAME]: 'alive' }));
  }
  if (path === 'sync' && body) {
    heard.set(key, Date.now());
    for (const [name, entry] of Object.entries(JSON.parse(body)))
      if (entry[0] > (state[name]?.[0] ?? '')) state[name] = entry;
  }
  if (path === 'write' || path === 'delete') state[key] = [`${Date.now()}${NAME}`, body || null];
  response.end(JSON.stringify(path === 'read' ? (state[key]?.[1] ?? null) : null));
}).listen(8080, HOST);
