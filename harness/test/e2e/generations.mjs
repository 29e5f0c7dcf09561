/**
 * A membership protocol whose entries are keyed by name and generation, as in chitchat, and carry addresses. Each
 * restart leaves an entry, which is removed after a grace period. The setting `bug` seeds one flaw.
 */
const [BEAT_MS, TIMEOUT_MS, RETENTION_MS] = [100, 1000, 4000];

function list(state, id, entry, ctx) {
  const before = state.entries.get(id);
  if (entry.status === 'removed') state.entries.delete(id);
  else state.entries.set(id, entry);
  const { subject, status, address } = entry;
  if (before?.status !== status || before.address !== address)
    ctx.emit({ kind: 'entry', id, subject, status, address });
}

function tick(state, ctx) {
  const { bug, keepsDeparted } = ctx.settings;
  ctx.setTimer(BEAT_MS, null);
  const { address } = state.entries.get(state.id);
  const dead = [...state.entries]
    .filter(([, { status }]) => status === 'dead')
    .map(([id, { subject }]) => [id, subject]);
  for (const name of ctx.roster) if (name !== ctx.self) ctx.stream(name, { id: state.id, address, dead });
  for (const [id, entry] of state.entries) {
    const silentMs = id === state.id ? 0 : ctx.monotonic() - entry.heardAt;
    const isKept = view(state).alive.includes(entry.subject) ? bug === 'keeps-old-generations' : keepsDeparted;
    if (silentMs > TIMEOUT_MS + RETENTION_MS && !isKept) list(state, id, { ...entry, status: 'removed' }, ctx);
    else if (silentMs > TIMEOUT_MS) list(state, id, { ...entry, status: 'dead' }, ctx);
  }
}

function receive(state, { from, message: { id, address, dead } }, ctx) {
  const { bug } = ctx.settings;
  const known =
    bug === 'keeps-address' ? [...state.entries.values()].find(({ subject }) => subject === from) : undefined;
  const heardAt = ctx.monotonic();
  list(state, id, { subject: from, status: 'alive', address: known?.address ?? address, heardAt }, ctx);
  if (bug !== 'resurrects') return;
  for (const [other, subject] of dead) {
    if (!state.entries.has(other)) list(state, other, { subject, status: 'dead', heardAt: heardAt - TIMEOUT_MS }, ctx);
  }
}

function view({ entries }) {
  const alive = [...entries.values()].filter(({ status }) => status === 'alive').map(({ subject }) => subject);
  return { alive: [...new Set(alive)].sort(), suspect: [] };
}

export default {
  name: 'generations',
  role: 'membership',
  workloads: ['membership'],
  settings: {
    bug: {
      default: 'none',
      values: ['none', 'keeps-old-generations', 'resurrects', 'keeps-address'],
      unit: 'name',
      doc: 'The seeded flaw.',
      source: 'own',
    },
    keepsDeparted: {
      default: false,
      unit: 'flag',
      doc: 'A second flaw: members that are gone stay listed.',
      source: 'own',
    },
  },
  converges: true,
  claims: [{ property: 'convergence', strength: 'guaranteed', statement: 'Views become equal.', source: 'own' }],
  bounds: () => ({ convergenceMs: 2 * TIMEOUT_MS, detectionMs: 2 * TIMEOUT_MS }),
  retentionMs: RETENTION_MS,
  init: () => ({ id: '', entries: new Map() }),
  handle(state, event, ctx) {
    if (event.type === 'start') {
      const generation = `${ctx.life}.${event.restored?.length ?? 0}`;
      ctx.persist(generation);
      state.id = `${ctx.self}#${generation}`;
      const address = `10.${generation}.${ctx.roster.indexOf(ctx.self) + 1}`;
      list(state, state.id, { subject: ctx.self, status: 'alive', address }, ctx);
      ctx.setTimer(ctx.random.next() * BEAT_MS, null);
    } else if (event.type === 'timer') tick(state, ctx);
    else if (event.type === 'message') receive(state, event, ctx);
    else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: view(state) });
  },
  view,
  decode: (raw) => (typeof raw?.id === 'string' ? raw : undefined),
  kindOf: () => 'beat',
};
