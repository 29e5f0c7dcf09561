/**
 * A stand-in for shared tables such as chitchat's and moby's NetworkDB: each change is sent to all members once, and a periodic sync of the
 * whole table repairs what was missed. Preloaded keys only count towards its size. The setting `bug` seeds one symptom of
 * ../public-reports.md.
 */
const SYNC_MS = 1000;
const [DATAGRAM_BYTES, SYNC_LIMIT_BYTES] = [65_507, 20 * 2 ** 20];

/** By bug: whether a sync applies a row. */
const IS_SYNCED = {
  none: () => true,
  'cuts-tombstones': ({ bytes }, row) => row.value !== null || bytes <= DATAGRAM_BYTES,
  'only-adds': ({ rows }, row) => !rows.has(row.key),
  'size-limit': ({ bytes }) => bytes < SYNC_LIMIT_BYTES,
};

function apply(state, row, ctx, operation) {
  const { key, version, value } = row;
  if (version <= (state.rows.get(key)?.version ?? '')) return;
  state.rows.set(key, row);
  ctx.persist(row);
  ctx.emit({ kind: 'apply', key, version, ...(value === null && { deleted: true }), operation });
}

function tell(message, ctx) {
  for (const name of ctx.roster) if (name !== ctx.self) ctx[message.isSync ? 'stream' : 'send'](name, message);
}

function operate(state, { id, f, value: given }, ctx) {
  if (f === 'preload') {
    state.bytes = given.keys * given.valueBytes;
    ctx.persist({ bytes: state.bytes });
    return given.keys;
  }
  const { key, value = null } = given;
  const known = state.rows.get(key);
  if (f === 'read') return { value: known?.value ?? null, version: known?.version ?? null };
  const row = { key, value, version: `${Math.floor(ctx.now())}.${`${id}`.padStart(6, '0')}` };
  apply(state, row, ctx, id);
  tell({ rows: [row] }, ctx);
  return { version: row.version };
}

export default {
  name: 'table',
  role: 'map',
  workloads: ['register'],
  settings: {
    bug: { default: 'none', values: Object.keys(IS_SYNCED), unit: 'name', doc: 'The symptom.', source: 'own' },
  },
  converges: true,
  claims: [{ property: 'convergence', strength: 'guaranteed', statement: 'Tables become equal.', source: 'own' }],
  bounds: () => ({ convergenceMs: 3 * SYNC_MS }),
  sharedState: {},
  probing: false,
  init: () => ({ rows: new Map(), bytes: 0 }),
  handle(state, event, ctx) {
    if (event.type === 'start') {
      for (const record of event.restored ?? []) {
        if (record.key === undefined) state.bytes = record.bytes;
        else state.rows.set(record.key, record);
      }
      ctx.setTimer(ctx.random.next() * SYNC_MS, null);
    } else if (event.type === 'timer') {
      ctx.setTimer(SYNC_MS, null);
      tell({ isSync: true, rows: [...state.rows.values()] }, ctx);
    } else if (event.type === 'message') {
      const { isSync, rows } = event.message;
      for (const row of rows) if (!isSync || IS_SYNCED[ctx.settings.bug](state, row)) apply(state, row, ctx);
    } else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: operate(state, event, ctx) });
  },
  view: ({ rows }) => Object.fromEntries([...rows].map(([key, { value, version }]) => [key, [version, value]])),
  decode: (raw) => (Array.isArray(raw?.rows) ? raw : undefined),
  kindOf: ({ isSync }) => (isSync ? 'sync' : 'change'),
};
