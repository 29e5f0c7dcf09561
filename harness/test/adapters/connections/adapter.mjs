import { fileURLToPath } from 'node:url';

const values = [
  'none',
  'no-redial',
  'no-connect-timeout',
  'no-handshake-timeout',
  'no-handshake-retry',
  'no-read-deadline',
];

export default {
  name: 'dialer',
  program: 'node',
  settings: { flaw: { default: 'none', values, unit: '', doc: 'a seeded bug', source: 'own' } },
  bounds: () => ({ convergenceMs: 4000, detectionMs: 4000 }),
  usualMembers: 3,
  usualTimeMs: 5000,
  command: ({ address, others, settings }) => ({
    args: [fileURLToPath(new URL('./service.mjs', import.meta.url))],
    environment: { SELF: address, PEERS: others.map((other) => other.address).join(), FLAW: settings.flaw },
  }),
  connect: ({ name, address, others }) => ({
    async view() {
      const addresses = await (await fetch(`http://${address}:7001`)).json();
      const statusOf = (other) => [other.name, addresses.includes(other.address) ? 'alive' : 'dead'];
      return { [name]: 'alive', ...Object.fromEntries(others.map(statusOf)) };
    },
    close() {},
  }),
};
