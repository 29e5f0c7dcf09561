/**
 * A stand-in for a manual failover in Valkey. n1 owns the only shard and n2 is its replica, which asks the others for their votes when n1
 * shuts down or an operator tells it to. With the bug `restarts-election`, a second request starts a new election, for which the others
 * may not vote so soon, as in ../public-reports.md.
 */
const [OWNER, REPLICA] = ['n1', 'n2'];
const [ELECTION_DELAY_MS, VOTE_PAUSE_MS, RETRY_MS] = [700, 2000, 4000];

const othersOf = ({ roster, self }) => roster.filter((name) => name !== self);

function learn(state, owner, ctx) {
  if (state.owner !== owner) ctx.emit({ kind: 'owner', part: 'all', owner });
  state.owner = owner;
}

function elect(state, ctx) {
  state.epoch++;
  state.votes = 0;
  for (const name of othersOf(ctx)) ctx.send(name, { type: 'ask', epoch: state.epoch });
  ctx.setTimer(RETRY_MS, state.epoch);
}

function request(state, ctx) {
  if (state.owner !== ctx.self && (state.epoch === 0 || ctx.settings.bug === 'restarts-election')) elect(state, ctx);
}

function receive(state, { from, message: { type, epoch } }, ctx) {
  if (type === 'hand-over') request(state, ctx);
  else if (type === 'won') learn(state, from, ctx);
  else if (type === 'ask' && ctx.monotonic() >= state.mayVoteAt) {
    state.mayVoteAt = ctx.monotonic() + VOTE_PAUSE_MS;
    ctx.setTimer(ELECTION_DELAY_MS, { to: from, epoch });
  } else if (type === 'vote' && epoch === state.epoch && ++state.votes === ctx.roster.length >> 1) {
    learn(state, ctx.self, ctx);
    for (const name of othersOf(ctx)) ctx.send(name, { type: 'won' });
    for (const id of state.waiting.splice(0)) ctx.reply(id, { type: 'ok' });
  }
}

export default {
  name: 'election',
  role: 'membership',
  workloads: ['membership'],
  settings: {
    bug: { default: 'none', values: ['none', 'restarts-election'], unit: 'name', doc: 'The symptom.', source: 'own' },
  },
  converges: false,
  claims: [{ property: 'failover', strength: 'guaranteed', statement: 'The replica takes over.', source: 'own' }],
  bounds: () => ({ failoverMs: 1000 }),
  operatorSteps: { 'force-failover': { summary: 'the replica starts an election' } },
  init: () => ({ epoch: 0, votes: 0, mayVoteAt: 0, waiting: [] }),
  handle(state, event, ctx) {
    if (event.type === 'start') learn(state, ctx.life === 1 ? OWNER : REPLICA, ctx);
    else if (event.type === 'leave' && state.owner === ctx.self) ctx.send(REPLICA, { type: 'hand-over' });
    else if (event.type === 'message') receive(state, event, ctx);
    else if (event.type === 'timer') {
      if (event.timer.to !== undefined) ctx.send(event.timer.to, { type: 'vote', epoch: event.timer.epoch });
      else if (state.owner !== ctx.self && event.timer === state.epoch) elect(state, ctx);
    } else if (event.f === 'force-failover' && state.owner !== ctx.self) {
      state.waiting.push(event.id);
      request(state, ctx);
    } else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: { alive: [], suspect: [] } });
  },
  view: ({ owner }) => ({ owner }),
  decode: (raw) => (typeof raw?.type === 'string' ? raw : undefined),
  kindOf: ({ type }) => type,
};
