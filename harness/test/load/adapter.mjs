// An adapter for relay.mjs, with only what docs/guide/your-service.md asks for. It has no claims.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

export default {
  name: 'relay',
  program: 'node',
  workloads: ['membership', 'broadcast'],
  settings: {
    flaw: {
      default: 'none',
      values: ['none', 'memory', 'cpu', 'descriptors', 'restart'],
      unit: '',
      doc: 'a seeded regression',
      source: 'own',
    },
    paceMs: { default: 0, min: 0, max: 100, unit: 'ms', doc: 'the time to handle one received message', source: 'own' },
  },
  bounds: () => ({ convergenceMs: 5000, detectionMs: 3000 }),
  usualMembers: 3,
  usualTimeMs: 12_000,
  command: ({ address, others, settings }) => ({
    args: [fileURLToPath(new URL('./relay.mjs', import.meta.url))],
    environment: {
      SELF: address,
      PEERS: others.map((other) => other.address).join(),
      FLAW: settings.flaw,
      PACE_MS: `${settings.paceMs}`,
    },
  }),
  connect({ name, address, others }) {
    const calls = new Map();
    let socket,
      onDelivery,
      lastId = 0;
    function open() {
      socket = connect({ host: address, port: 7000, noDelay: true }).on('error', () => {});
      socket.on('close', () => {
        socket = undefined;
        for (const { reject } of calls.values()) reject(new Error('connection closed'));
        calls.clear();
      });
      createInterface({ input: socket })
        .on('error', () => {})
        .on('line', (line) => {
          const { id, alive, delivered } = JSON.parse(line);
          if (delivered !== undefined) return onDelivery?.(delivered);
          calls.get(id)?.resolve(alive);
          calls.delete(id);
        });
    }
    const call = (f, value) =>
      new Promise((resolve, reject) => {
        if (socket === undefined) open();
        calls.set(++lastId, { resolve, reject });
        socket.write(`${JSON.stringify({ id: lastId, f, value })}\n`);
      });
    return {
      async view() {
        const addresses = await call('peers');
        const alive = [{ name }, ...others.filter((other) => addresses.includes(other.address))];
        return Object.fromEntries(alive.map((member) => [member.name, 'alive']));
      },
      operate: (_, value) => call('publish', value).then(() => ({ type: 'ok' })),
      async onDelivery(deliver) {
        onDelivery = deliver;
        await call('subscribe');
      },
      close: () => socket?.destroy(),
    };
  },
};
