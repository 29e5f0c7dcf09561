/**
 * A calibration standard for outages and for the spread of writes. A member takes a write at once and tells each other
 * one, which applies it exactly `delayMs` after it arrived, unless it has a newer version. From `downAtMs` on, for
 * exactly `downForMs`, operations on the keys of one of `shards` shards fail, or wait for the end of that time. Times
 * count from the start of a member.
 */
const setting = (value, unit, doc) => ({ default: value, unit, doc, source: 'own', min: 0, max: 3_600_000 });

function apply(state, entry, operation, ctx) {
  const { key, version, value } = entry;
  if (version <= (state.entries.get(key)?.version ?? '')) return;
  state.entries.set(key, entry);
  ctx.persist(entry);
  ctx.emit({ kind: 'apply', key, version, operation, deleted: value === null ? true : undefined });
}

function tell(entry, ctx) {
  for (const name of ctx.roster) if (name !== ctx.self) ctx.send(name, entry);
}

/** Returns how much longer this key is not served, ms. */
function downFor(key, ctx) {
  const { downAtMs, downForMs, shards } = ctx.settings;
  const isHit = Number(key.slice(1)) % shards === shards - 1 && ctx.monotonic() >= downAtMs;
  return isHit ? Math.max(0, downAtMs + downForMs - ctx.monotonic()) : 0;
}

function serve(state, { id, f, value: { key, value = null } }, ctx) {
  const held = state.entries.get(key);
  if (f === 'read')
    return ctx.reply(id, { type: 'ok', value: { value: held?.value ?? null, version: held?.version ?? null } });
  const time = Math.max(Math.floor(ctx.now()), Number(held?.version.slice(0, 15) ?? 0) + 1);
  const entry = { key, value, version: `${String(time).padStart(15, '0')}-${ctx.self}-${id}` };
  apply(state, entry, id, ctx);
  tell(entry, ctx);
  ctx.reply(id, { type: 'ok', value: { version: entry.version } });
}

export default {
  name: 'exact-store',
  role: 'map',
  workloads: ['register'],
  settings: {
    delayMs: setting(200, 'ms', 'From the arrival of a write until it is applied.'),
    downAtMs: setting(8000, 'ms', 'Start of the outage.'),
    downForMs: setting(0, 'ms', 'Its length.'),
    shards: { ...setting(1, 'entries', 'Key k7 is in shard 7 modulo this. The last shard has the outage.'), min: 1 },
    repairAtMs: setting(0, 'ms', 'At this time each member sends all that it has to all others, once; 0: never.'),
    waits: setting(0, 'entries', '1: in the outage operations wait for its end; 0: they fail at once.'),
  },
  converges: true,
  claims: [
    { property: 'phantom-values', strength: 'guaranteed', statement: 'Only what was written is read.', source: 'own' },
  ],
  bounds: ({ delayMs }) => ({ convergenceMs: delayMs + 1000 }),
  init: () => ({ entries: new Map() }),
  handle(state, event, ctx) {
    if (event.type === 'start') {
      for (const entry of event.restored ?? []) state.entries.set(entry.key, entry);
      if (ctx.settings.repairAtMs > 0) ctx.setTimer(ctx.settings.repairAtMs, 'repair');
    } else if (event.type === 'message') ctx.setTimer(ctx.settings.delayMs, event.message);
    else if (event.timer === 'repair') for (const entry of state.entries.values()) tell(entry, ctx);
    else if (event.type === 'timer' && event.timer.f === undefined) apply(state, event.timer, undefined, ctx);
    else if (event.type === 'timer') serve(state, event.timer, ctx);
    else if (event.type === 'operation') {
      const leftMs = downFor(event.value.key, ctx);
      if (leftMs === 0) serve(state, event, ctx);
      else if (ctx.settings.waits === 1) ctx.setTimer(leftMs, { id: event.id, f: event.f, value: event.value });
      else ctx.reply(event.id, { type: 'fail', error: 'unavailable' });
    }
  },
  view: ({ entries }) =>
    Object.fromEntries(
      [...entries].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, { version, value }]) => [key, [version, value]]),
    ),
  decode: (raw) => (typeof raw?.key === 'string' && typeof raw.version === 'string' ? raw : undefined),
  kindOf: () => 'write',
};
