// @ts-check
/**
 * A complete, minimal SWIM-style membership protocol. Members ping each other in turn. One that does not respond is suspected, and
 * then marked dead. A member that learns that it is suspected or marked dead refutes it.
 *
 *   npx --no hearsay nemesis --protocol ./my-membership.mjs --kill --loss 0.1
 *   npx --no hearsay explore --protocol ./my-membership.mjs --runs 200        # searches for plans that violate its claims
 *
 * Large clusters would also need indirect pings, and incremental updates instead of the full state in every message.
 *
 * @typedef {{ name: string, life: number, incarnation: number, status: 'alive' | 'suspect' | 'dead' }} Claim  an assertion about a member
 * @typedef {{ kind: 'ping' | 'ack', claims: Claim[] }} Message
 * @typedef {{ type: 'probe' } | { type: 'suspicion', claim: Claim }} Timer
 * @typedef {{ intervalMs: number, suspicionMs: number }} Settings
 * @typedef {{ claims: Map<string, Claim>, seeds: readonly string[], next: string[], waiting: Claim | undefined }} State
 * @typedef {import('./my-membership.types.d.ts').Context<Message, Settings>} Context
 */

const STATUSES = ['alive', 'suspect', 'dead'];

/** Larger messages do not fit into a datagram. */
const MOST_IN_DATAGRAM = 10;

/** Whether a claim is newer: by life, then by incarnation, which only the member itself increments, then by status. */
function isNewer(/** @type {Claim} */ claim, /** @type {Claim | undefined} */ known) {
  if (known === undefined) return true;
  if (claim.life !== known.life) return claim.life > known.life;
  if (claim.incarnation !== known.incarnation) return claim.incarnation > known.incarnation;
  return STATUSES.indexOf(claim.status) > STATUSES.indexOf(known.status);
}

/** Applies a claim if it is newer than the known one, and records it in the history. */
function learn(/** @type {State} */ state, /** @type {Claim} */ claim, /** @type {Context} */ ctx) {
  const { name, life, incarnation, status } = claim;
  const known = state.claims.get(name);
  if (!ctx.roster.includes(name) || !isNewer(claim, known)) return;
  if (name === ctx.self) {
    if (status === 'alive') return;
    ctx.emit({ kind: 'refute', incarnation: incarnation + 1, against: status });
    keep(state, { name, life, incarnation: incarnation + 1, status: 'alive' }, ctx);
    return;
  }
  ctx.emit({ kind: 'status', subject: name, subjectLife: life, status, incarnation });
  keep(state, claim, ctx);
  watch(state, claim, ctx);
}

/** Stores a claim, and persists it across restarts. */
function keep(/** @type {State} */ state, /** @type {Claim} */ claim, /** @type {Context} */ ctx) {
  state.claims.set(claim.name, claim);
  ctx.persist(claim);
}

/** A suspect is notified immediately and has time to refute. This member's other protocols may contact it until it is dead. */
function watch(/** @type {State} */ state, /** @type {Claim} */ claim, /** @type {Context} */ ctx) {
  ctx.announce(claim.name, claim.life, claim.status !== 'dead');
  if (claim.status !== 'suspect') return;
  send(state, claim.name, 'ping', ctx);
  ctx.setTimer(100 * ctx.settings.suspicionMs, { type: 'suspicion', claim });
}

function send(
  /** @type {State} */ state,
  /** @type {string} */ to,
  /** @type {Message['kind']} */ kind,
  /** @type {Context} */ ctx,
) {
  const message = { kind, claims: [...state.claims.values()] };
  if (message.claims.length > MOST_IN_DATAGRAM) ctx.stream(to, message);
  else ctx.send(to, message);
}

/** Pings the next member, including dead ones, so that the sides of a partition merge. The previous ping has timed out by now. */
function probe(/** @type {State} */ state, /** @type {Context} */ ctx) {
  ctx.setTimer(ctx.settings.intervalMs, { type: 'probe' });
  if (state.waiting?.status === 'alive') learn(state, { ...state.waiting, status: 'suspect' }, ctx);
  if (state.next.length === 0) {
    // The seeds change in a deployment, and a lookup may fail.
    const found = ctx.lookUpSeeds?.();
    if (typeof found === 'object') state.seeds = found;
    const others = new Set([...state.seeds, ...state.claims.keys()]);
    others.delete(ctx.self);
    state.next = ctx.random.shuffle([...others]);
  }
  const target = state.next.pop();
  if (target === undefined) return;
  state.waiting = state.claims.get(target);
  send(state, target, 'ping', ctx);
}

/** Members that are up, as `name/life`. Converged members have equal views. */
function view(/** @type {State} */ { claims }) {
  const list = (/** @type {string} */ wanted) =>
    [...claims.values()]
      .filter(({ status }) => status === wanted)
      .map(({ name, life }) => `${name}/${life}`)
      .sort();
  return { alive: list('alive'), suspect: list('suspect') };
}

/** Returns why pings to healthy members could time out, which is outside the fault model. */
function beyond(
  /** @type {Settings} */ { intervalMs },
  /** @type {import('./my-membership.types.d.ts').Conditions} */ conditions,
) {
  if (conditions.timerDrift > 0.5) return 'timers drift by more than half';
  // Opening a stream takes two more messages each way.
  const messages = conditions.n > MOST_IN_DATAGRAM ? 6 : 2;
  const responseMs = messages * (conditions.linkLatencyMs + conditions.schedulingMs);
  return responseMs < intervalMs
    ? undefined
    : `a response may take ${responseMs} ms, and a ping times out after ${intervalMs} ms`;
}

/** @type {import('./my-membership.types.d.ts').Protocol<State, Message, ReturnType<typeof view>, Settings>} */
export default {
  name: 'my-membership',
  summary: 'a minimal membership protocol with suspicion and refutation',
  source: 'this file',
  role: 'membership',
  workloads: ['membership'],
  settings: {
    intervalMs: {
      default: 1000,
      quick: 200,
      unit: 'ms',
      doc: 'Interval between pings.',
      source: 'this file',
      min: 10,
      max: 60_000,
    },
    suspicionMs: {
      default: 5000,
      quick: 1000,
      unit: 'ms',
      doc: 'Time that a suspect has to refute.',
      source: 'this file',
      min: 10,
      max: 600_000,
    },
  },
  converges: true,
  claims: [
    {
      ...{ property: 'detection', strength: 'guaranteed', source: 'this file', beyond },
      statement: 'Every running member detects every crash in bounded time.',
    },
    {
      ...{ property: 'refutation', strength: 'guaranteed', source: 'this file', beyond },
      statement: 'A running member that was suspected or marked dead is marked alive again in bounded time.',
    },
    {
      ...{ property: 'convergence', strength: 'guaranteed', source: 'this file', beyond },
      statement: 'After the heal, all members list exactly the running members.',
    },
  ],
  bounds({ intervalMs, suspicionMs }, { n, linkLatencyMs, schedulingMs, timerDrift }) {
    const stretch = 1 / (1 - Math.min(timerDrift, 0.5));
    // Within two rounds, every pair of members has exchanged its state.
    const allMs = 2 * n * (intervalMs + schedulingMs) + 6 * (linkLatencyMs + schedulingMs);
    // Stale updates that the crashed member is alive may be in flight for that long.
    const detectionMs = 2 * allMs + intervalMs + suspicionMs + 2 * schedulingMs;
    return {
      detectionMs: stretch * detectionMs,
      refutationMs: stretch * (allMs + intervalMs),
      convergenceMs: stretch * (detectionMs + 2 * allMs),
    };
  },
  init: ({ self, life }) => ({
    claims: new Map([[self, { name: self, life, incarnation: 0, status: 'alive' }]]),
    ...{ seeds: [], next: [], waiting: undefined },
  }),
  handle(state, event, ctx) {
    if (event.type === 'start') {
      state.seeds = event.seeds;
      for (const claim of /** @type {Claim[]} */ (event.restored ?? [])) state.claims.set(claim.name, claim);
      for (const claim of state.claims.values()) {
        const { name, life, incarnation, status } = claim;
        if (name === ctx.self) continue;
        ctx.emit({ kind: 'recall', subject: name, subjectLife: life, status, incarnation });
        watch(state, claim, ctx);
      }
      // Jitter, so that members that start together do not ping in lockstep.
      ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, { type: 'probe' });
    } else if (event.type === 'message') {
      if (state.waiting?.name === event.from) state.waiting = undefined;
      for (const claim of event.message.claims) {
        // A peer's report of a dead member may be stale if that member has restarted, so give it a chance to refute first.
        const isDoubted = claim.status === 'dead' && state.claims.get(claim.name)?.status === 'alive';
        learn(state, isDoubted ? { ...claim, status: 'suspect' } : claim, ctx);
      }
      if (event.message.kind === 'ping') send(state, event.from, 'ack', ctx);
    } else if (event.type === 'timer') {
      const timer = /** @type {Timer} */ (event.timer);
      if (timer.type === 'probe') probe(state, ctx);
      // A no-op if the suspect has refuted, because a newer claim is then known.
      else learn(state, { ...timer.claim, status: 'dead' }, ctx);
    } else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: view(state) });
  },
  view,
  // Input is untrusted: accept only messages of this protocol.
  decode(raw) {
    const { kind, claims } = /** @type {Partial<Message>} */ (raw ?? {});
    const isClaim = (/** @type {Partial<Claim> | null} */ claim) =>
      typeof claim?.name === 'string' &&
      Number.isSafeInteger(claim.life) &&
      Number.isSafeInteger(claim.incarnation) &&
      STATUSES.includes(claim.status ?? '');
    const isWhole = (kind === 'ping' || kind === 'ack') && Array.isArray(claims) && claims.every(isClaim);
    return isWhole ? { kind, claims } : undefined;
  },
  kindOf: ({ kind }) => kind,
};
