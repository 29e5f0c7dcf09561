/**
 * Alertmanager, read by its alerts instead of its silences. Each key is an alert: a write creates or updates its silence, a delete expires
 * it, and a read returns the silence's comment if the member mutes the alert.
 */
const [WEB_PORT, CLUSTER_PORT] = [9093, 9094];
const DAY_MS = 86_400_000;

/** @type {import('hearsay/system').Adapter} */
export default {
  name: 'alertmanager-muting',
  program: 'prometheus-alertmanager',
  go: {
    package: 'github.com/prometheus/alertmanager/cmd/alertmanager@v0.35.0',
    files: { 'ui/app/dist/index.html': '<!doctype html>\n' },
  },
  workloads: ['membership', 'register'],
  probing: false,

  command: ({ name, address, seeds }) => ({
    args: [
      `--web.listen-address=${address}:${WEB_PORT}`,
      `--cluster.listen-address=${address}:${CLUSTER_PORT}`,
      `--cluster.peer-name=${name}`,
      '--cluster.pushpull-interval=5s',
      ...seeds.map((seed) => `--cluster.peer=${seed.address}:${CLUSTER_PORT}`),
    ],
    files: { 'alertmanager.yml': 'route: { receiver: none }\nreceivers: [{ name: none }]\n' },
  }),

  connect({ address }) {
    // Alertmanager rejects more than 8 concurrent reads.
    let last = Promise.resolve();
    function request(...args) {
      const response = last.then(() => send(...args));
      last = response.catch(() => {});
      return response;
    }

    async function send(method, path, body) {
      const headers = { 'content-type': 'application/json' };
      const options = { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(4000) };
      const response = await fetch(`http://${address}:${WEB_PORT}/api/v2/${path}`, options);
      const text = await response.text();
      if (!response.ok) throw new Error(text);
      return text === '' ? undefined : JSON.parse(text);
    }

    async function read(key) {
      await request('POST', 'alerts', [{ labels: { key } }]);
      const [alert] = await request('GET', `alerts?filter=key=${key}`);
      const [id] = alert.status.silencedBy.sort();
      return id === undefined ? null : (await request('GET', `silence/${id}`)).comment;
    }

    return {
      holdsAllData: true,
      async view() {
        const { cluster } = await request('GET', 'status');
        return Object.fromEntries(cluster.peers.map(({ name }) => [name, 'alive']));
      },
      async operate(f, { key, value: comment }) {
        if (f === 'read') return { type: 'ok', value: { value: await read(key) } };
        const silences = await request('GET', `silences?filter=key=${key}`);
        const unexpired = silences.filter(({ status }) => status.state !== 'expired');
        if (f === 'delete') {
          for (const { id } of unexpired) await request('DELETE', `silence/${id}`);
          return { type: 'ok' };
        }
        const [{ id, startsAt = new Date().toISOString() } = {}] = unexpired;
        const endsAt = new Date(Date.now() + DAY_MS).toISOString();
        const matchers = [{ name: 'key', value: key, isRegex: false }];
        await request('POST', 'silences', { id, matchers, startsAt, endsAt, createdBy: 'hearsay', comment });
        return { type: 'ok' };
      },
      close() {},
    };
  },
};
