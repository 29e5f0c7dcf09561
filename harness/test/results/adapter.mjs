// Gives service.mjs secrets in every way, and quotes them in its errors, as a command-line client would.
import { readFileSync } from 'node:fs';

const { GOSSIP_KEY, DATABASE_URL, DB_PASSWORD, LICENCE_FILE, CRASHES = '', HTTP_PROXY } = process.env;
const text = (value) => ({ default: value, unit: 'text', doc: 'A credential.', source: 'own' });

export default {
  name: 'beat',
  program: 'node',
  settings: { authToken: text('Default7Token'), password: text(''), store: text('') },
  command: ({ name, address, others, settings }) => ({
    args: ['service.mjs', name, address, ...others.map((other) => other.address)],
    environment: { CRASHES, LEAKS: [GOSSIP_KEY, DB_PASSWORD, DATABASE_URL, ...Object.values(settings)].join(' ') },
    files: {
      'service.mjs': readFileSync(new URL('./service.mjs', import.meta.url), 'utf8'),
      'keyring.json': JSON.stringify([GOSSIP_KEY]),
    },
    copies: LICENCE_FILE ? { 'licence.txt': LICENCE_FILE } : {},
  }),
  connect: ({ address, port = 8080, password = DB_PASSWORD, settings = {} }) => ({
    async view() {
      if (HTTP_PROXY) throw new Error('cannot reach the proxy');
      try {
        return await (await fetch(`http://${address}:${port}/`, { signal: AbortSignal.timeout(1000) })).json();
      } catch {
        throw new Error(`Command failed: client -u ops:${password} ${GOSSIP_KEY} ${Object.values(settings).join(' ')}`);
      }
    },
    close() {},
  }),
  bounds: () => ({ detectionMs: 3000, convergenceMs: 3000 }),
  timers: [1500],
  usualMembers: 3,
  usualTimeMs: 6000,
};
