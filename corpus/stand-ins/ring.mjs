/**
 * A stand-in for membership lists such as dskit's ring: heartbeats to all known members, and one entry for each name and generation, which
 * is removed after a retention time. The setting `bug` seeds one symptom of ../public-reports.md.
 */
const [BEAT_MS, TIMEOUT_MS, RETENTION_MS] = [250, 1000, 3000];
/** A process registers at once, and needs this long to finish starting. */
const START_MS = 2000;
const RELAPSE_MS = 300;

const BUGS = {
  'keeps-starting': 'a member that is stopped while it starts does not leave, and its entry never expires',
  'keeps-left': 'entries of members that left never expire, and keep new members from joining',
  'keeps-dead': 'entries of dead members never expire',
  'keeps-generations': "a running member's old generations never expire",
  'keeps-address': 'the first address of a name is kept',
  'serves-alone': 'a member whose lookup of seeds fails serves clients anyway',
  'fails-returned': 'a name that left and returned is marked dead once more',
  'stuck-joining': 'n1 misses that a member which was added later has finished starting',
  'stays-down': 'a new generation is ignored if it appears while the old one is listed as alive',
  'leave-unsent': 'the process exits before its leave is sent',
};

const entriesOf = ({ entries }, name) => [...entries.values()].filter(({ subject }) => subject === name);
const namesWith = ({ entries }, wanted) =>
  [...new Set([...entries.values()].filter(({ status }) => status === wanted).map(({ subject }) => subject))].sort();
const view = (state) => ({ alive: namesWith(state, 'alive'), suspect: namesWith(state, 'suspect') });

function list(state, entry, ctx) {
  const { id, subject, life, boot, status, address } = entry;
  const before = state.entries.get(id);
  if (status === 'removed') state.entries.delete(id);
  else state.entries.set(id, entry);
  if (before?.status === status && before.address === address) return;
  ctx.emit({ kind: 'entry', id, subject, status, address });
  if (status !== 'removed' && entriesOf(state, subject).at(-1) === entry)
    ctx.emit({ kind: 'status', subject, subjectLife: life, status, incarnation: boot });
}

function isKept(state, { subject, status, isStarting }, { bug }) {
  if (bug === 'keeps-starting') return isStarting;
  if (bug === 'keeps-generations') return namesWith(state, 'alive').includes(subject);
  return bug === `keeps-${status}`;
}

function tell(state, status, ctx) {
  const isStarting = ctx.monotonic() - state.startedAt < START_MS;
  const beat = { ...state.own, status, isStarting, peers: namesWith(state, 'alive'), left: namesWith(state, 'left') };
  for (const name of state.peers) if (name !== ctx.self) ctx.stream(name, beat);
}

function tick(state, ctx) {
  ctx.setTimer(BEAT_MS, null);
  const seeds = ctx.lookUpSeeds();
  if (Array.isArray(seeds)) for (const name of seeds) state.peers.add(name);
  tell(state, 'alive', ctx);
  for (const entry of state.entries.values()) {
    const silentMs = entry.id === state.own.id ? 0 : ctx.monotonic() - entry.heardAt;
    if (silentMs > TIMEOUT_MS && entry.status === 'alive') list(state, { ...entry, status: 'dead' }, ctx);
    else if (silentMs > TIMEOUT_MS + RETENTION_MS && !isKept(state, entry, ctx.settings))
      list(state, { ...entry, status: 'removed' }, ctx);
  }
  const serves = state.entries.size > 1 || (ctx.settings.bug === 'serves-alone' && seeds === 'failed');
  if (serves !== state.serves) ctx.emit({ kind: 'serves', serves, answers: 1 });
  state.serves = serves;
}

function receive(state, { peers, left, ...heard }, ctx) {
  const { bug } = ctx.settings;
  for (const name of [heard.subject, ...peers]) state.peers.add(name);
  const known = state.entries.get(heard.id);
  const older = entriesOf(state, heard.subject).find(({ id }) => id !== heard.id);
  const entry = { ...heard, heardAt: ctx.monotonic() };
  if (bug === 'keeps-left' && state.entries.size === 1) state.isBlocked ||= left.length > 0;
  if (bug === 'stays-down' && known === undefined && older?.status === 'alive') state.ignored.add(heard.id);
  if (state.isBlocked || state.ignored.has(heard.id)) return;
  if (bug === 'keeps-address') entry.address = (known ?? older ?? heard).address;
  if (bug === 'fails-returned' && known === undefined && older?.status === 'left') ctx.setTimer(RELAPSE_MS, heard.id);
  if (bug === 'stuck-joining' && ctx.self === 'n1') {
    const isLate = known === undefined && entry.heardAt - state.startedAt > START_MS / 2;
    if (isLate || known?.status === 'suspect') entry.status = 'suspect';
  }
  list(state, entry, ctx);
}

function start(state, { restored = [] }, ctx) {
  const { self, life, roster, settings } = ctx;
  const boot = restored.length;
  ctx.persist(boot);
  const address = `10.0.${settings.network}.${roster.indexOf(self) + 1}`;
  state.own = { id: `${self}#${life}.${boot}`, subject: self, life, boot, address };
  state.startedAt = ctx.monotonic();
  list(state, { ...state.own, status: 'alive' }, ctx);
  tick(state, ctx);
}

function leave(state, ctx) {
  const { bug } = ctx.settings;
  const isStarting = ctx.monotonic() - state.startedAt < START_MS;
  state.hasLeft = true;
  if (bug !== 'leave-unsent' && !(bug === 'keeps-starting' && isStarting)) tell(state, 'left', ctx);
}

const claim = (property) => ({ property, strength: 'guaranteed', statement: 'As its name says.', source: 'own' });

export default {
  name: 'ring',
  role: 'membership',
  workloads: ['membership'],
  settings: {
    bug: { default: 'none', values: ['none', ...Object.keys(BUGS)], unit: 'name', doc: 'The symptom.', source: 'own' },
    network: { default: 0, min: 0, max: 255, unit: 'number', doc: 'Part of the advertised address.', source: 'own' },
  },
  converges: true,
  claims: ['convergence', 'accuracy', 'graceful-leave', 'join-before-serving'].map(claim),
  bounds: () => ({ convergenceMs: 2 * TIMEOUT_MS, detectionMs: 2 * TIMEOUT_MS, refutationMs: TIMEOUT_MS + BEAT_MS }),
  retentionMs: RETENTION_MS,
  init: () => ({ entries: new Map(), peers: new Set(), ignored: new Set() }),
  handle(state, event, ctx) {
    if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: view(state) });
    else if (state.hasLeft) return;
    else if (event.type === 'start') start(state, event, ctx);
    else if (event.type === 'message') receive(state, event.message, ctx);
    else if (event.type === 'leave') leave(state, ctx);
    else if (event.timer === null) tick(state, ctx);
    else if (state.entries.has(event.timer)) list(state, { ...state.entries.get(event.timer), status: 'dead' }, ctx);
  },
  view,
  decode: (raw) => (typeof raw?.id === 'string' ? raw : undefined),
  kindOf: () => 'beat',
};
