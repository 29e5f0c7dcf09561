/**
 * A reference protocol for delivery latency and traffic. The origin delivers a broadcast at once and sends it to each
 * other member, which delivers it exactly `delayMs` after it arrived. Each member also sends `fillPerSecond` datagrams
 * of exactly 1,000 bytes per second to n1 (n1 sends to n2). Times count from the start of a member.
 */
const setting = (value, unit, doc) => ({ default: value, unit, doc, source: 'own', min: 0, max: 3_600_000 });

/** With the frame's header, the sender (n1 to n9) and the channel, this makes 1,000 bytes. */
const FILL = { fill: 'x'.repeat(951) };

const deliver = ({ origin, life, sequence, value }, ctx) =>
  ctx.emit({ kind: 'deliver', origin, originLife: life, sequence, value });

const delayOf = ({ sequence }, { delayMs, lateEvery }) =>
  delayMs + (lateEvery > 0 && sequence % lateEvery === 0 ? 10_000 : 0);

function spread(state, message, ctx) {
  for (const name of ctx.roster) if (name !== ctx.self) ctx.send(name, message);
  if (ctx.settings.catchesUp) state.sent.push(message);
}

function toggleOutage(state, ctx) {
  state.isOut = !state.isOut;
  if (state.isOut) ctx.setTimer(ctx.settings.outageMs, 'outage');
  for (const message of state.held.splice(0)) spread(state, message, ctx);
}

function accept(state, { id: operation, value }, ctx) {
  if (state.isOut && !ctx.settings.holds) return ctx.reply(operation, { type: 'fail', error: 'refused' });
  const { loseEvery, repeatEvery } = ctx.settings;
  const id = { origin: ctx.self, life: ctx.life, sequence: ++state.sequence };
  ctx.persist(id.sequence);
  ctx.emit({ kind: 'broadcast', operation, sequence: id.sequence });
  deliver({ ...id, value }, ctx);
  if (repeatEvery > 0 && operation % repeatEvery === 0) deliver({ ...id, value }, ctx);
  if (state.isOut) state.held.push({ ...id, value });
  else if (loseEvery === 0 || operation % loseEvery !== 0) spread(state, { ...id, value }, ctx);
  ctx.reply(operation, { type: 'ok', value: id });
}

function restart(state, records, ctx) {
  const { catchesUp, deafMs } = ctx.settings;
  state.sequence = records.findLast(Number.isInteger) ?? 0;
  state.seen = [...records];
  state.isDeaf = deafMs > 0;
  if (state.isDeaf) ctx.setTimer(deafMs, 'listen');
  if (catchesUp) for (const name of ctx.roster) if (name !== ctx.self) ctx.send(name, { sequence: 0 });
}

/** The sequence number 0 asks for all that was sent. */
function receive(state, { from, message }, ctx) {
  if (message.sequence === 0) {
    for (const each of state.sent) ctx.send(from, each);
    return;
  }
  const id = `${message.origin} ${message.sequence}`;
  if (state.isDeaf || state.seen.includes(id)) return;
  if (ctx.settings.catchesUp) {
    state.seen.push(id);
    ctx.persist(id);
  }
  ctx.setTimer(delayOf(message, ctx.settings), message);
}

function fill(count, ctx) {
  for (let sent = 0; sent < count; sent++) ctx.send(ctx.self === 'n1' ? 'n2' : 'n1', FILL);
}

export default {
  name: 'exact-broadcast',
  role: 'dissemination',
  workloads: ['broadcast'],
  settings: {
    delayMs: setting(200, 'ms', 'From arrival to delivery.'),
    loseEvery: setting(
      0,
      'messages',
      'Each broadcast whose operation has a number that this divides stays at its origin; 0: none.',
    ),
    repeatEvery: setting(
      0,
      'messages',
      'Each broadcast whose operation has a number that this divides is delivered twice at its origin; 0: none.',
    ),
    lateEvery: setting(
      0,
      'messages',
      'Each broadcast whose number at its origin this divides takes 10 s longer; 0: none.',
    ),
    catchesUp: setting(0, 'messages', '1: a restarted member asks the others for all that they have sent.'),
    deafMs: setting(0, 'ms', 'For how long a restarted member drops what it receives.'),
    outageMs: setting(0, 'ms', 'For how long n3 refuses broadcasts, from 2 s on.'),
    holds: setting(0, 'messages', '1: it accepts them instead, and sends them at the end of that time.'),
    fillPerSecond: setting(0, 'messages', 'Datagrams of 1,000 bytes that each member sends in a second.'),
    burst: setting(0, 'messages', 'n3 sends so many more of them, once.'),
    burstAtMs: setting(4500, 'ms', 'When it does.'),
  },
  claims: [
    {
      property: 'delivery',
      strength: 'guaranteed',
      statement: 'No value is invented or delivered twice.',
      source: 'own',
    },
  ],
  bounds: ({ delayMs, lateEvery }) => ({ deliveryMs: delayMs + (lateEvery > 0 ? 11_000 : 1000) }),
  init: () => ({ sequence: 0, sent: [], seen: [], isDeaf: false, isOut: false, held: [] }),
  handle(state, event, ctx) {
    const { fillPerSecond, burst, burstAtMs } = ctx.settings;
    if (event.type === 'start') {
      if (event.restored) restart(state, event.restored, ctx);
      if (ctx.settings.outageMs > 0 && ctx.self === 'n3') ctx.setTimer(2000, 'outage');
      if (fillPerSecond > 0) ctx.setTimer(500, 'fill');
      if (burst > 0 && ctx.self === 'n3') ctx.setTimer(burstAtMs, 'burst');
    } else if (event.type === 'operation') accept(state, event, ctx);
    else if (event.type === 'message' && event.message.fill === undefined) receive(state, event, ctx);
    else if (event.type !== 'timer') return;
    else if (event.timer === 'listen') state.isDeaf = false;
    else if (event.timer === 'outage') toggleOutage(state, ctx);
    else if (event.timer === 'burst') fill(burst, ctx);
    else if (event.timer !== 'fill') deliver(event.timer, ctx);
    else {
      ctx.setTimer(1000, 'fill');
      fill(fillPerSecond, ctx);
    }
  },
  view: () => null,
  decode: (raw) => (typeof raw?.fill === 'string' || Number.isInteger(raw?.sequence) ? raw : undefined),
  kindOf: (message) => (message.fill === undefined ? 'news' : 'fill'),
};
