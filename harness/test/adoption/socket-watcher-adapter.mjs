import { readFileSync } from 'node:fs';

export default {
  name: 'socket-watcher',
  program: 'node',
  usualMembers: 2,
  bounds: () => ({ convergenceMs: 10_000, detectionMs: 3000 }),
  command: ({ others }) => ({
    args: ['main.mjs'],
    files: { 'main.mjs': readFileSync(new URL('./socket-watcher.mjs', import.meta.url), 'utf8') },
    environment: { PEERS: JSON.stringify(others) },
  }),
  connect: ({ name, address }) => ({
    async view() {
      const response = await fetch(`http://${address}:8080`, { signal: AbortSignal.timeout(2000) });
      return { ...(await response.json()), [name]: 'alive' };
    },
    close() {},
  }),
};
