/**
 * The reference protocol for membership metrics. Each member sends a heartbeat to every other every `beatMs`, and marks
 * a member dead exactly `timeoutMs` after its last heartbeat. So it detects a crash after `timeoutMs - beatMs` to
 * `timeoutMs`, plus one latency. Every other setting seeds one flaw of known size, and is off at 0. Times count from
 * the start of a member.
 */
const setting = (value, unit, doc) => ({ default: value, unit, doc, source: 'own', min: 0, max: 3_600_000 });

function mark(state, name, life, status, ctx) {
  const known = state.known.get(name);
  if (known?.status === status && known.life === life) return;
  state.known.set(name, { life, status });
  ctx.emit({ kind: 'status', subject: name, subjectLife: life, status, incarnation: 0 });
  const { forgetMs } = ctx.settings;
  if (status === 'dead' && forgetMs > 0) ctx.setTimer(forgetMs, { type: 'forget', name, count: state.beats.get(name) });
}

function sendHeartbeats(state, isRetry, ctx) {
  if (state.hasLeft) return;
  for (const name of ctx.roster) {
    const isDead = state.known.get(name)?.status === 'dead';
    if (name !== ctx.self && (ctx.settings.retryMs === 0 || isDead === isRetry)) ctx.send(name, { beat: true });
  }
}

function onHeartbeat(state, { from, fromLife }, ctx) {
  const { timeoutMs, slowMs, blind, readmitMs } = ctx.settings;
  const count = (state.beats.get(from) ?? 0) + 1;
  state.beats.set(from, count);
  if (state.mistaken !== from) {
    const isDelayed = readmitMs > 0 && state.known.get(from)?.status === 'dead';
    if (isDelayed) ctx.setTimer(readmitMs, { type: 'readmit', name: from, life: fromLife });
    else mark(state, from, fromLife, 'alive', ctx);
  }
  const index = ctx.roster.indexOf(ctx.self);
  if (index >= ctx.roster.length - blind) return;
  ctx.setTimer(timeoutMs + (index === 0 ? slowMs : 0), { type: 'silence', name: from, count });
}

function leave(state, ctx) {
  const { failsToLeave, farewells } = ctx.settings;
  if (ctx.roster.indexOf(ctx.self) >= ctx.roster.length - failsToLeave) throw new Error('seeded crash');
  state.hasLeft = farewells > 0;
  for (const name of ctx.roster.slice(0, farewells)) if (name !== ctx.self) ctx.send(name, { beat: false });
}

function onFarewell(state, { from, fromLife }, ctx) {
  // Cancels the timeout of the last heartbeat.
  state.beats.set(from, (state.beats.get(from) ?? 0) + 1);
  mark(state, from, fromLife, 'left', ctx);
}

function onTimer(state, { type, name, life, count }, ctx) {
  const { beatMs, retryMs, mistakeForMs, suspectForMs } = ctx.settings;
  if (type === 'beat' || type === 'retry') {
    ctx.setTimer(type === 'beat' ? beatMs : retryMs, { type });
    sendHeartbeats(state, type === 'retry', ctx);
  } else if (type === 'silence') {
    if (state.beats.get(name) === count) mark(state, name, state.known.get(name).life, 'dead', ctx);
  } else if (type === 'forget') {
    if (state.beats.get(name) === count) ctx.emit({ kind: 'forget', subject: name });
  } else if (type === 'readmit') mark(state, name, life, 'alive', ctx);
  else if (type === 'fail') throw new Error('seeded crash');
  else if (type === 'mistake') {
    state.mistaken = 'n2';
    mark(state, 'n2', 1, suspectForMs > 0 ? 'suspect' : 'dead', ctx);
    if (suspectForMs > 0) ctx.setTimer(suspectForMs, { type: 'confirm' });
    if (mistakeForMs > 0) ctx.setTimer(mistakeForMs, { type: 'refute' });
  } else if (state.mistaken !== undefined) {
    if (type === 'refute') state.mistaken = undefined;
    mark(state, 'n2', 1, type === 'refute' ? 'alive' : 'dead', ctx);
  }
}

const view = ({ known }) => ({
  alive: [...known].flatMap(([name, { life, status }]) => (status === 'alive' ? [`${name}/${life}`] : [])).sort(),
  suspect: [],
});

export default {
  name: 'exact-detector',
  role: 'membership',
  workloads: ['membership'],
  settings: {
    beatMs: { ...setting(100, 'ms', 'Time between two heartbeats.'), min: 10 },
    timeoutMs: setting(3000, 'ms', 'Silence after which a member is dead.'),
    slowMs: setting(0, 'ms', 'n1 waits this much longer than the others.'),
    blind: setting(0, 'members', 'This many members, from the last one down, never detect a crash.'),
    retryMs: setting(0, 'ms', 'Members marked dead are contacted only this often.'),
    readmitMs: setting(0, 'ms', 'A member marked dead is listed as alive only this long after its next heartbeat.'),
    forgetMs: setting(0, 'ms', 'A member that stays silent is forgotten this long after it was marked dead.'),
    farewells: setting(0, 'members', 'A member that leaves tells this many members, from n1 up, which mark it left.'),
    failsToLeave: setting(
      0,
      'members',
      'This many members, from the last one down, crash when they are told to leave.',
    ),
    failsToRestart: setting(0, 'entries', '1: a member crashes when it starts in a new life.'),
    failAtMs: setting(0, 'ms', 'At this time n5 crashes permanently.'),
    mistakeAtMs: setting(0, 'ms', 'At this time all others mark n2 dead, although it runs: one false positive.'),
    suspectForMs: setting(0, 'ms', 'They only suspect it for this long at first.'),
    mistakeForMs: setting(0, 'ms', 'They list it as alive again after this time; 0: never.'),
  },
  converges: true,
  claims: [
    {
      property: 'detection',
      strength: 'guaranteed',
      statement: 'Every crash is detected.',
      source: 'own',
      beyond: ({ blind }) => (blind > 0 ? 'some members are blind' : undefined),
    },
    {
      property: 'convergence',
      strength: 'guaranteed',
      statement: 'After the faults all list the same members.',
      source: 'own',
    },
  ],
  bounds: ({ timeoutMs, slowMs, retryMs }) => ({
    detectionMs: timeoutMs + slowMs + 1000,
    convergenceMs: timeoutMs + slowMs + retryMs + 1000,
  }),
  retentionMs: ({ forgetMs }) => forgetMs || Infinity,
  init: ({ self, life, settings }) => {
    if (settings.failsToRestart === 1 && life > 1) throw new Error('seeded crash');
    return {
      known: new Map([[self, { life, status: 'alive' }]]),
      beats: new Map(),
      mistaken: undefined,
      hasLeft: false,
    };
  },
  handle(state, event, ctx) {
    const { retryMs, mistakeAtMs, failAtMs } = ctx.settings;
    if (event.type === 'start') {
      ctx.setTimer(0, { type: 'beat' });
      if (retryMs > 0) ctx.setTimer(retryMs, { type: 'retry' });
      if (failAtMs > 0 && ctx.self === 'n5') ctx.setTimer(failAtMs, { type: 'fail' });
      if (mistakeAtMs > 0 && ctx.self !== 'n2') ctx.setTimer(mistakeAtMs, { type: 'mistake' });
    } else if (event.type === 'leave') leave(state, ctx);
    else if (event.message?.beat === false) onFarewell(state, event, ctx);
    else if (event.type === 'message') onHeartbeat(state, event, ctx);
    else if (event.type === 'timer') onTimer(state, event.timer, ctx);
    else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: view(state) });
  },
  view,
  decode: (raw) => (typeof raw?.beat === 'boolean' ? raw : undefined),
  kindOf: () => 'beat',
};
