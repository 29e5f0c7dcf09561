// An adapter for service.mjs. HANGING_CHILDREN has the commands that a hanging member starts, and HANGING_COPIES the
// files that they need.
import { fileURLToPath } from 'node:url';

const get = (address, path) => fetch(`http://${address}:8080${path}`, { signal: AbortSignal.timeout(1000) });

export default {
  name: 'hanging',
  program: 'node',
  usualMembers: 3,
  usualTimeMs: 3000,
  startsTogether: true,
  bounds: () => ({ convergenceMs: 2000 }),
  command: ({ name, others, isBack }) => ({
    args: ['service.mjs'],
    copies: {
      'service.mjs': fileURLToPath(new URL('./service.mjs', import.meta.url)),
      ...JSON.parse(process.env.HANGING_COPIES ?? '{}'),
    },
    logFiles: ['logs/service.log'],
    environment: {
      API_TOKEN: 'zqxjkvbwpfgm-canary-7',
      CHILDREN: process.env.HANGING_CHILDREN ?? '[]',
      EVERY_MS: process.env.HANGING_LOG_EVERY_MS ?? '200',
      HANGS: String(isBack),
      NAMES: [name, ...others.map((other) => other.name)].join(),
      PEERS: others.map((other) => other.address).join(),
    },
  }),
  connect: ({ address }) => ({ view: async () => (await get(address, '/')).json(), close() {} }),
  diagnostics: async ({ address }) => ({ 'Status page': await (await get(address, '/status')).text() }),
};
