import { fileURLToPath } from 'node:url';

export default {
  name: 'masked',
  program: 'node',
  command: ({ name, address, others, settings }) => ({
    args: [fileURLToPath(new URL('member.mjs', import.meta.url))],
    environment: {
      NAME: name,
      HOST: address,
      PEERS: others.map((other) => other.address).join(' '),
      BUG: settings.bug,
    },
  }),
  connect({ address }) {
    const operate = async (operation, argument) => {
      const path = encodeURIComponent(JSON.stringify({ operation, ...argument }));
      return (await fetch(`http://${address}:8080/${path}`, { signal: AbortSignal.timeout(1000) })).json();
    };
    return { view: () => operate('view'), operate, close() {} };
  },
  workloads: ['membership', 'register'],
  hasKeyPerMember: true,
  probing: false,
  settings: { bug: { default: 'none', unit: 'text', doc: 'none, data, service or view', source: 'own' } },
  bounds: () => ({ detectionMs: 2000, convergenceMs: 2000 }),
  usualMembers: 3,
  usualTimeMs: 12_000,
};
