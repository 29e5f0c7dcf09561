/**
 * A reference protocol for write propagation and client latency. A member applies a write at once. The next member in
 * the roster applies it `stepMs` after it arrived, the one after that after twice as long, and so on. Flaws select
 * operations by their number, so the plan alone says which ones they affect, also in real time.
 */
const setting = (value, unit, doc) => ({ default: value, unit, doc, source: 'own', min: 0, max: 3_600_000 });

const divides = (every, id) => every > 0 && id % every === 0;

function apply(state, entry, operation, ctx) {
  const { key, version, value } = entry;
  if (version <= (state.get(key)?.version ?? '')) return;
  state.set(key, entry);
  if (ctx.settings.reportsApplies === 0) return;
  ctx.emit({ kind: 'apply', key, version, operation, deleted: value === null ? true : undefined });
}

function execute(state, { id, f, value: { key, value = null } }, ctx) {
  if (f === 'read') return { value: state.get(key)?.value ?? null, version: state.get(key)?.version ?? null };
  const entry = { key, value, version: String(id).padStart(9, '0') };
  if (divides(ctx.settings.dropEvery, id)) return { version: entry.version };
  apply(state, entry, id, ctx);
  for (let steps = 1; steps < ctx.roster.length && ctx.settings.replicates === 1; steps++) {
    ctx.send(ctx.roster[(ctx.roster.indexOf(ctx.self) + steps) % ctx.roster.length], { entry, steps });
  }
  return { version: entry.version };
}

function serve(state, operation, ctx) {
  const { id } = operation;
  const { answerMs, flawsFrom, flawsUntil, refuseEvery, ignoreEvery, slowEvery, slowMs } = ctx.settings;
  const isHit = (every) => id >= flawsFrom && id < flawsUntil && divides(every, id);
  if (isHit(refuseEvery)) ctx.reply(id, { type: 'fail', error: 'unavailable' });
  else if (!isHit(ignoreEvery))
    ctx.setTimer(answerMs + (isHit(slowEvery) ? slowMs : 0), { id, result: execute(state, operation, ctx) });
}

export default {
  name: 'exact-replica',
  role: 'map',
  workloads: ['register'],
  settings: {
    stepMs: setting(300, 'ms', 'How much later than the previous member each one applies a write.'),
    replicates: setting(1, 'entries', '0: a write stays at its writer.'),
    dropEvery: setting(0, 'entries', 'Acknowledges, but drops, the writes whose number this divides; 0: none.'),
    reportsApplies: setting(1, 'entries', '0: members do not report what they apply.'),
    answerMs: setting(10, 'ms', 'From a request to its response.'),
    flawsFrom: setting(0, 'entries', 'The first operation that the following flaws affect.'),
    flawsUntil: setting(1_000_000, 'entries', 'The first operation that they no longer affect.'),
    refuseEvery: setting(0, 'entries', 'Refuses operations whose number this divides; 0: none.'),
    ignoreEvery: setting(0, 'entries', 'Of the others, never answers those whose number this divides.'),
    slowEvery: setting(0, 'entries', 'Of the others, answers late those whose number this divides.'),
    slowMs: setting(500, 'ms', 'How much later.'),
  },
  converges: true,
  claims: [
    { property: 'phantom-values', strength: 'guaranteed', statement: 'Only what was written is read.', source: 'own' },
  ],
  bounds: ({ stepMs }, { n }) => ({ convergenceMs: n * stepMs + 1000 }),
  init: () => new Map(),
  handle(state, event, ctx) {
    if (event.type === 'operation') serve(state, event, ctx);
    else if (event.type === 'message') ctx.setTimer(event.message.steps * ctx.settings.stepMs, event.message);
    else if (event.type !== 'timer') return;
    else if (event.timer.entry !== undefined) apply(state, event.timer.entry, undefined, ctx);
    else ctx.reply(event.timer.id, { type: 'ok', value: event.timer.result });
  },
  view: (state) =>
    Object.fromEntries(
      [...state].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, { version, value }]) => [key, [version, value]]),
    ),
  decode: (raw) => (Number.isInteger(raw?.steps) ? raw : undefined),
  kindOf: () => 'write',
};
