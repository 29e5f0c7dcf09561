// Serves the workloads lin-kv and unique-ids over HTTP. Members forward requests to PRIMARY, if it is set.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const values = new Map();
let lastId = 0;

/** An operation returns false if it had no effect. */
const operations = {
  generate: () => ({ id: ++lastId }),
  read: ({ key }) => ({ value: values.get(key) ?? null }),
  write: ({ key, value }) => values.set(key, value) && {},
  cas: ({ key, from, to }) => values.get(key) === from && values.set(key, to) && {},
};

createServer(async (request, response) => {
  if (request.method === 'GET') return response.end();
  const call = await json(request);
  const forward = async () => (await fetch(process.env.PRIMARY, { method: 'POST', body: JSON.stringify(call) })).json();
  const result = process.env.PRIMARY ? await forward().catch(() => undefined) : operations[call.f](call.argument);
  if (result === undefined) response.destroy();
  else response.end(JSON.stringify(result));
}).listen(8080);
