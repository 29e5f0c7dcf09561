/** The adapter of the Go service in this directory. The setting `bug` seeds one flaw. */
const BUGS = [
  'elects-dead',
  'elects-alone',
  'keeps-route',
  'stays-fenced',
  'omits-own-vote',
  'locks-twice',
  'ignores-cluster-name',
];
const CLAIMS = [
  'convergence',
  'failover',
  'needless-failover',
  'service',
  'final-availability',
  'survival',
  'cluster-isolation',
];
const MISDIRECTED = 421;

async function request(address, path, options, isRedirected = false) {
  const response = await fetch(`http://${address}:8080${path}`, { ...options, signal: AbortSignal.timeout(500) });
  const text = await response.text();
  if (response.status === MISDIRECTED && !isRedirected) return request(text.trim(), path, options, true);
  if (!response.ok) throw new Error(text.trim());
  return text === '' ? null : JSON.parse(text);
}

/** @type {import('hearsay/system').Adapter<{ bug: string, downAfterMs: number }>} */
export default {
  name: 'primary-backup',
  program: 'primary-backup',
  go: '.',
  workloads: ['membership', 'register'],
  settings: {
    bug: { default: 'none', values: ['none', ...BUGS], unit: 'name', doc: 'The seeded flaw.', source: 'own' },
    downAfterMs: { default: 60_000, unit: 'ms', doc: 'How long a member runs without a majority.', source: 'own' },
  },
  claims: CLAIMS.map((property) => ({ property, strength: 'guaranteed', statement: 'As named.', source: 'own' })),
  // A crash takes the timeout of 1 s to detect. Acting on it, and telling the others, each take a heartbeat of 250 ms.
  bounds: () => ({ convergenceMs: 2000, detectionMs: 2000, refutationMs: 1000, failoverMs: 2000, serviceMs: 2000 }),
  endsOnPurpose: /shutting down: in a minority/,
  // Heartbeats carry all keys, so there must be few.
  probing: false,

  command: ({ name, others, isForeign, settings }) => ({
    args: [
      '-name',
      name,
      '-cluster',
      isForeign ? 'theirs' : 'ours',
      '-peers',
      others.map(({ address }) => address).join(' '),
      '-down-after',
      `${settings.downAfterMs}ms`,
      '-bug',
      settings.bug,
    ],
  }),

  connect: ({ address }) => ({
    async view() {
      const { view, primary, serves } = await request(address, '/status');
      this.owners = primary === '' ? {} : { all: primary };
      this.serves = serves;
      return view;
    },
    async operate(f, { key, value = null }) {
      if (f === 'read') return { type: 'ok', value: { value: await request(address, `/keys/${key}`) } };
      await request(address, `/keys/${key}`, { method: 'PUT', body: JSON.stringify(value) });
      return { type: 'ok' };
    },
    close() {},
  }),
};
