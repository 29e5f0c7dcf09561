/**
 * Reference protocols for the recovery of broadcasts and of data. Members send each item once, and a heartbeat every
 * 10 ms. Exactly `repairMs` after a member hears a lost peer again, it sends that peer all of its own items.
 */
const BEAT_MS = 10;
const SILENT_BEATS = 20;

const broadcasts = {
  name: 'exact-repair',
  role: 'reliable-broadcast',
  workloads: ['broadcast'],
  property: 'broadcast-safety',
  accept(state, { id: operation, value }, ctx) {
    const id = { origin: ctx.self, life: ctx.life, sequence: state.own.length + 1 };
    ctx.emit({ kind: 'broadcast', operation, sequence: id.sequence });
    return [{ ...id, value }, id];
  },
  take({ items }, { origin, life, sequence, value }, ctx) {
    if (items.has(`${origin} ${sequence}`)) return;
    items.set(`${origin} ${sequence}`, value);
    ctx.emit({ kind: 'deliver', origin, originLife: life, sequence, value });
  },
  view: () => null,
};

const data = {
  name: 'exact-repair-map',
  role: 'map',
  workloads: ['register'],
  property: 'convergence',
  converges: true,
  accept({ items }, { id, f, value: { key, value = null } }) {
    const [version = null, stored = null] = items.get(key) ?? [];
    if (f === 'read') return [undefined, { value: stored, version }];
    const item = { key, value, version: String(id).padStart(9, '0') };
    return [item, { version: item.version }];
  },
  take({ items }, { key, version, value }, ctx, operation) {
    if (version <= (items.get(key)?.[0] ?? '')) return;
    items.set(key, [version, value]);
    ctx.emit({ kind: 'apply', key, version, operation, deleted: value === null ? true : undefined });
  },
  view: ({ items }) => Object.fromEntries([...items].sort(([a], [b]) => (a < b ? -1 : 1))),
};

function protocolOf({ property, accept, take, ...declared }) {
  const peersOf = ({ roster, self }) => roster.filter((name) => name !== self);
  function operate(state, event, ctx) {
    const [item, value] = accept(state, event, ctx);
    if (item !== undefined) {
      state.own.push(item);
      take(state, item, ctx, event.id);
      for (const name of peersOf(ctx)) ctx.send(name, { item });
    }
    ctx.reply(event.id, { type: 'ok', value });
  }
  function receive(state, { from, message: { item } }, ctx) {
    const isBack = state.beats - (state.heardAt.get(from) ?? Infinity) > SILENT_BEATS;
    state.heardAt.set(from, state.beats);
    if (isBack && ctx.settings.repairMs > 0) ctx.setTimer(ctx.settings.repairMs, from);
    if (item !== null) take(state, item, ctx);
  }
  return {
    ...declared,
    settings: { repairMs: { default: 400, unit: 'ms', doc: '0: never.', source: 'own', min: 0, max: 60_000 } },
    claims: [{ property, strength: 'guaranteed', statement: 'Every item reaches every member.', source: 'own' }],
    bounds: ({ repairMs }) => ({ convergenceMs: repairMs + 1000, deliveryMs: repairMs + 1000 }),
    init: () => ({ own: [], items: new Map(), heardAt: new Map(), beats: 0 }),
    handle(state, event, ctx) {
      if (event.type === 'operation') operate(state, event, ctx);
      else if (event.type === 'message') receive(state, event, ctx);
      else if (event.type === 'start' || event.timer === 'beat') {
        state.beats++;
        ctx.setTimer(BEAT_MS, 'beat');
        for (const name of peersOf(ctx)) ctx.send(name, { item: null });
      } else if (event.type === 'timer') for (const item of state.own) ctx.send(event.timer, { item });
    },
    decode: (raw) => (typeof raw?.item === 'object' ? raw : undefined),
    kindOf: ({ item }) => (item === null ? 'beat' : 'item'),
  };
}

export const map = protocolOf(data);
export default protocolOf(broadcasts);
