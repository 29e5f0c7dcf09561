/**
 * A reference protocol for bootstrap, headers and adaptation. From `firstBeatMs` after its start, each member sends a
 * heartbeat of 100 bytes to each other one every 500 ms; a member is alive from its first heartbeat on. In the middle
 * of each second it streams 3,000 bytes (three TCP segments) to the next member. It reports two sets of parameters: LOW
 * when it starts, and HIGH with its first heartbeat.
 */
const setting = (value, unit, doc) => ({ default: value, unit, doc, source: 'own', min: 0, max: 3_600_000 });

/** With the frame's header, the sender (n1 to n9) and the channel, these make 100 and 3,000 bytes. */
const BEAT = { beat: 'x'.repeat(54) };
const BULK = { bulk: 'x'.repeat(2953) };
const LOW = { pushProbability: 0.2, pullProbability: 0.3, fanout: 2, usefulness: 0.1 };
const HIGH = { pushProbability: 0.6, pullProbability: 0.9, fanout: 5, usefulness: 0.8 };

const view = ({ known }) => ({ alive: [...known].map(([name, life]) => `${name}/${life}`).sort(), suspect: [] });

function hear(state, { from, fromLife }, ctx) {
  if (state.known.get(from) === fromLife || (ctx.settings.deaf === 1 && ctx.self === 'n1')) return;
  state.known.set(from, fromLife);
  ctx.emit({ kind: 'status', subject: from, subjectLife: fromLife, status: 'alive', incarnation: 0 });
}

function fire(timer, ctx) {
  const { roster, self } = ctx;
  if (timer === 'bulk') {
    ctx.setTimer(1000, 'bulk');
    ctx.stream(roster[(roster.indexOf(self) + 1) % roster.length], BULK);
    return;
  }
  if (timer === 'first') ctx.emit({ kind: 'adapt', ...HIGH });
  ctx.setTimer(500, 'beat');
  for (const name of roster) if (name !== self) ctx.send(name, BEAT);
}

export default {
  name: 'exact-traffic',
  role: 'membership',
  workloads: ['membership'],
  settings: {
    firstBeatMs: setting(250, 'ms', 'Time from the start to the first heartbeat.'),
    deaf: { ...setting(0, 'members', '1: n1 never learns of another member.'), max: 1 },
  },
  claims: [],
  bounds: () => ({}),
  init: ({ self, life }) => ({ known: new Map([[self, life]]) }),
  handle(state, event, ctx) {
    if (event.type === 'start') {
      ctx.emit({ kind: 'adapt', ...LOW });
      ctx.setTimer(ctx.settings.firstBeatMs, 'first');
      ctx.setTimer(500, 'bulk');
    } else if (event.type === 'message' && event.message.beat !== undefined) hear(state, event, ctx);
    else if (event.type === 'timer') fire(event.timer, ctx);
    else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: view(state) });
  },
  view,
  decode: (raw) => (typeof (raw?.beat ?? raw?.bulk) === 'string' ? raw : undefined),
  kindOf: (message) => (message.beat === undefined ? 'bulk' : 'beat'),
};
