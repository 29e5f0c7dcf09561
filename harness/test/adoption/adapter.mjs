// An adapter for service.mjs, with only what docs/guide/your-service.md and `hearsay list WORKLOAD` ask for.
import { fileURLToPath } from 'node:url';

export default {
  name: 'service',
  program: 'node',
  workloads: ['membership', 'register', 'broadcast', 'g-set'],
  settings: {
    flaw: { default: 'none', values: ['none', 'drop', 'late', 'garble'], unit: '', doc: 'a seeded bug', source: 'own' },
  },
  bounds: () => ({ convergenceMs: 10_000, detectionMs: 6000 }),
  usualMembers: 3,
  usualTimeMs: 15_000,
  command: ({ others, settings }) => ({
    args: [fileURLToPath(new URL('./service.mjs', import.meta.url))],
    environment: { PEERS: others.map(({ address }) => address).join(), FLAW: settings.flaw },
  }),
  connect({ name, address, others }) {
    let sequence = 0;
    const call = async (path, body = {}) => {
      const request = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(3000) };
      return (await fetch(`http://${address}:8080/${path}`, request)).json();
    };
    return {
      async view() {
        const peers = await call('peers');
        const alive = [{ name }, ...others.filter((other) => peers.includes(other.address))];
        return Object.fromEntries(alive.map((member) => [member.name, 'alive']));
      },
      async operate(f, value) {
        if (f === 'read') return { type: 'ok', value: { value: await call('get', value) } };
        if (f === 'write' || f === 'delete') return call('put', value).then(() => ({ type: 'ok' }));
        await call('put', { key: `${f}-${value}`, value });
        return { type: 'ok', value: { origin: name, life: 0, sequence: sequence++ } };
      },
      numbers: async () => (await call('values')).filter(Number.isInteger).sort((a, b) => a - b),
      close() {},
    };
  },
};
