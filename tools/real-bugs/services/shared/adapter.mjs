/** All services take the same environment and serve the same HTTP API, so their adapters share these parts. */
import { realpathSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';

/** The directory of the release under test, to which the runner links. */
export const installed = realpathSync(new URL('../installed', import.meta.url));

export const setting = (usual, quick, doc, unit = 'ms') => ({ default: usual, quick, unit, doc, source: 'own' });

export const environmentOf = ({ name, address, others, settings }) => ({
  NAME: name,
  HOST: address,
  PEERS: others.map((other) => other.address).join(' '),
  ...Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, String(value)])),
});

/** With these statuses, a service says that the request had no effect. */
const REFUSALS = [405, 503];

export function connect({ address }) {
  const request = (path, options) =>
    fetch(`http://${address}:8080${path}`, { signal: AbortSignal.timeout(2000), ...options });

  function send(operation, argument) {
    if (operation === 'broadcast') return request('/messages', { method: 'POST', body: argument });
    const path = `/kv/${encodeURIComponent(argument.key)}`;
    if (operation === 'read') return request(path);
    // An empty value stands for a missing key.
    return request(path, { method: 'PUT', body: operation === 'write' ? argument.value : '' });
  }

  return {
    async view() {
      const { members, roles, isReady } = await (await request('/members')).json();
      // Older releases of hearsay are measured too, and they read these only as properties of the client.
      Object.assign(this, { roles, isReady });
      return members;
    },
    async operate(operation, argument) {
      const response = await send(operation, argument);
      const text = await response.text();
      if (REFUSALS.includes(response.status)) return { type: 'fail', error: text.trim() };
      if (!response.ok) throw new Error(text.trim());
      return operation === 'read' ? { type: 'ok', value: { value: text || null } } : { type: 'ok' };
    },
    async onDelivery(deliver) {
      const { body } = await request('/messages', { signal: null });
      createInterface({ input: Readable.fromWeb(body) })
        .on('line', deliver)
        .on('error', () => {}); // The stream breaks when hearsay kills the member.
    },
    close() {},
  };
}
