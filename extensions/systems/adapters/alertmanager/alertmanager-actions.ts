/**
 * What a search does with Alertmanager's HTTP API. Silences and alerts are short-lived, so that they are collected
 * within a trial.
 */
import type { Member } from '../../../../domain/model/system.ts';
import type { SystemAction, SystemCall } from '../../../../domain/model/systems/system-api.ts';
import { WEB_PORT } from './alertmanager-options.ts';

type Call = SystemCall<Member>;

interface Silence {
  readonly id: string;
  readonly comment: string;
  readonly status: { readonly state: string };
}

interface Alert {
  readonly labels: { readonly severity: string };
  readonly status: { readonly silencedBy: readonly string[]; readonly inhibitedBy: readonly string[] };
}

const LIFETIME_MS = 10_000;
const POLL_MS = 500;

const fromNow = (ms: number): string => new Date(Date.now() + ms).toISOString();
const nameOf = ({ id }: Call): string => `call${id}`;
const textOf = ({ random, size }: Call): string =>
  Array.from({ length: size + 1 }, () => random.int(36).toString(36)).join('');

function send({ signal }: Call, { address }: Member, request: string, body?: object): Promise<Response> {
  const [method = '', path] = request.split(' ');
  const content = body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  return fetch(`http://${address}:${WEB_PORT}${path}`, { method, signal, ...content });
}

async function request(...args: Parameters<typeof send>): Promise<string> {
  const response = await send(...args);
  const text = await response.text();
  if (!response.ok) throw new Error(`${args[2]} returned ${response.status}: ${text}`);
  return text;
}

/** Returns those of the call. */
const list = async <Item>(call: Call, member: Member, what: string): Promise<Item[]> =>
  JSON.parse(
    await request(call, member, `GET /api/v2/${what}?filter=${encodeURIComponent(`alertname="${nameOf(call)}"`)}`),
  );

async function eventually(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + LIFETIME_MS; !(await holds());) {
    if (Date.now() > deadline) throw new Error(`${what}: not within ${LIFETIME_MS} ms`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** Creates or updates a silence, and returns it as stored. */
async function postSilence(
  call: Call,
  changes: Partial<Silence> & { startsAt?: string; matchers?: object[] } = {},
): Promise<Silence> {
  const matchers = [
    { name: 'alertname', value: nameOf(call), isRegex: false },
    { name: 'instance', value: `[0-9]+|host-${call.random.int(1e6)}`, isRegex: true },
  ];
  const silence = {
    matchers,
    startsAt: fromNow(0),
    endsAt: fromNow(LIFETIME_MS),
    createdBy: 'hearsay',
    ...changes,
    comment: textOf(call),
  };
  const { silenceID } = JSON.parse(await request(call, call.member, 'POST /api/v2/silences', silence));
  const stored = JSON.parse(await request(call, call.member, `GET /api/v2/silence/${silenceID}`));
  if (stored.comment !== silence.comment) throw new Error('a silence was not stored as posted');
  return stored;
}

async function repeat<T>({ count }: Call, step: () => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  while (results.length < count) results.push(await step());
  return results;
}

/** Gossip may miss a member by chance, so this waits for any of the others to have the silence. */
function awaitReplica(call: Call, { id }: Silence, isCurrent: (replica: Silence) => boolean): Promise<void> {
  const others = [call.peer, ...call.member.others.map((other) => ({ ...call.peer, ...other }))];
  const hasIt = async (member: Member): Promise<boolean> => {
    const brief = { ...call, signal: AbortSignal.timeout(POLL_MS) };
    return isCurrent(JSON.parse(await request(brief, member, `GET /api/v2/silence/${id}`)));
  };
  return eventually('a change of a silence reaches another member', async () => {
    for (const member of others) if (await hasIt(member).catch(() => false)) return true;
    return false;
  });
}

const awaitComment = (call: Call, silence: Silence) =>
  awaitReplica(call, silence, ({ comment }) => comment === silence.comment);

async function postAlerts(call: Call, member: Member, severity = 'warning'): Promise<void> {
  const alerts = Array.from({ length: call.count }, (_, instance) => ({
    labels: { alertname: nameOf(call), instance: String(instance), severity },
    annotations: { summary: textOf(call) },
    endsAt: fromNow(LIFETIME_MS),
  }));
  await request(call, member, 'POST /api/v2/alerts', alerts);
}

function awaitAlerts(call: Call, what: string, holds: (alert: Alert) => boolean): Promise<void> {
  return eventually(what, async () => {
    const alerts = (await list<Alert>(call, call.member, 'alerts')).filter(
      ({ labels }) => labels.severity === 'warning',
    );
    return alerts.length === call.count && alerts.every(holds);
  });
}

/** Returns the sum over all labels. */
async function readMetric(call: Call, member: Member, name: string): Promise<number> {
  const samples = (await request(call, member, 'GET /metrics')).matchAll(
    new RegExp(`^alertmanager_${name}(?:{.*})? (\\S+)$`, 'gm'),
  );
  return [...samples].reduce((sum, [, value]) => sum + Number(value), 0);
}

export const alertmanagerActions: Readonly<Record<string, SystemAction<Member>>> = {
  'create silences': {
    maxCount: 64,
    maxSize: 70_000,
    async run(call) {
      const created = await repeat(call, () => postSilence(call, { startsAt: fromNow(call.random.int(2) * 2000) }));
      const listed = (await list<Silence>(call, call.member, 'silences')).map(({ id }) => id);
      call.assert(new Set(listed).size === listed.length, 'no silence is listed twice');
      if (listed.length !== call.count) throw new Error(`${listed.length} of ${call.count} new silences are listed`);
      await awaitComment(call, created.at(-1) as Silence);
    },
  },
  'update a silence': {
    maxCount: 64,
    maxSize: 2000,
    async run(call) {
      const first = await postSilence(call);
      await postAlerts({ ...call, count: 1 }, call.member);
      const versions = await repeat(call, async () => {
        await list(call, call.member, 'alerts');
        return postSilence(call, first);
      });
      if (versions.some(({ id }) => id !== first.id)) throw new Error('a new comment replaced the silence');
      await awaitComment(call, versions.at(-1) as Silence);
    },
  },
  'replace a silence': {
    async run(call) {
      const first = await postSilence(call);
      await awaitComment(call, await postSilence(call, { id: first.id }));
      await awaitReplica(call, first, ({ status }) => status.state === 'expired');
    },
  },
  'mute alerts': {
    maxCount: 32,
    async run(call) {
      await postAlerts(call, call.member);
      await awaitAlerts(call, 'new alerts are listed', ({ status }) => status.silencedBy.length === 0);
      const silence = await postSilence(call);
      await awaitAlerts(call, 'a silence mutes its alerts', ({ status }) => status.silencedBy.includes(silence.id));
      await request(call, call.member, `DELETE /api/v2/silence/${silence.id}`);
      await awaitAlerts(call, 'an expired silence mutes nothing', ({ status }) => status.silencedBy.length === 0);
      await awaitReplica(call, silence, ({ status }) => status.state === 'expired');
    },
  },
  'mute alerts from a peer': {
    async run(call) {
      await postAlerts(call, call.member);
      await list(call, call.member, 'alerts');
      const { id } = await postSilence({ ...call, member: call.peer });
      await new Promise((resolve) => setTimeout(resolve, 2 * POLL_MS));
      if ((await list(call, call.member, 'silences')).length > 0)
        await awaitAlerts(call, 'a replicated silence mutes its alerts', ({ status }) =>
          status.silencedBy.includes(id),
        );
    },
  },
  'inhibit alerts': {
    needs: ['notifications'],
    async run(call) {
      for (const severity of ['critical', 'warning']) await postAlerts(call, call.member, severity);
      await awaitAlerts(call, 'a critical alert inhibits a warning', ({ status }) => status.inhibitedBy.length > 0);
    },
  },
  notify: {
    maxCount: 100,
    maxSize: 500,
    needs: ['notifications'],
    async run(call) {
      const members = [call.member, call.peer];
      const sent = async () => {
        const counts = await Promise.all(members.map((member) => readMetric(call, member, 'notifications_total')));
        return counts.reduce((sum, count) => sum + count);
      };
      const before = await sent();
      for (const member of members) await postAlerts(call, member);
      await eventually('alerts are grouped', async () => (await list(call, call.member, 'alerts/groups')).length > 0);
      await eventually('a notification is sent', async () => (await sent()) > before);
    },
  },
  'post an invalid silence': {
    async run(call) {
      const valid = await postSilence(call);
      const flaws = [
        { matchers: [] },
        { matchers: [{ name: 'a', value: '(', isRegex: true }] },
        { endsAt: new Date(0).toISOString() },
      ];
      for (const flaw of flaws) {
        const { ok } = await send(call, call.member, 'POST /api/v2/silences', { ...valid, ...flaw });
        call.assert(!ok, 'an invalid silence is refused', JSON.stringify(flaw));
      }
      const states = (await list<Silence>(call, call.member, 'silences')).map(({ status }) => status.state);
      if (states.join() !== 'active') throw new Error(`after refused updates, the silence is: ${states}`);
    },
  },
  reload: {
    isDisruptive: true,
    run: async (call) => void (await request(call, call.member, 'POST /-/reload')),
  },
  inspect: {
    async run(call) {
      for (const path of ['/-/healthy', '/-/ready', '/api/v2/receivers', '/api/v2/alerts/groups'])
        await request(call, call.member, `GET ${path}`);
      const { cluster } = JSON.parse(await request(call, call.member, 'GET /api/v2/status'));
      const members = await readMetric(call, call.member, 'cluster_members');
      if (members !== cluster.peers.length)
        throw new Error(`the metrics count ${members} members, and the status ${cluster.peers.length}`);
    },
  },
};
