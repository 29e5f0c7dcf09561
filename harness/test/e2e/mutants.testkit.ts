/**
 * Test support: mutants that the checkers must detect. Each is a patch to a protocol's source, which
 * mutant-protocol.testkit.ts applies at build time. Their names are stored in corpus/ and must not change.
 */

/** `file` is relative to impl/ and must contain `find` exactly once. In `replace`, `$&` stands for the matched text. */
export type SourceEdit = readonly [file: string, find: string, replace: string];

export interface Mutant {
  readonly name: string;
  /** Registered name of the mutated protocol. */
  readonly of: string;
  readonly edits: readonly SourceEdit[];
}

/** Source edits by protocol, then by mutant name. */
type MutantTable = Readonly<Record<string, Readonly<Record<string, readonly SourceEdit[]>>>>;

export const listMutants = (table: MutantTable): readonly Mutant[] =>
  Object.entries(table).flatMap(([of, named]) => Object.entries(named).map(([name, edits]) => ({ name, of, edits })));

/** Returns source code for a condition that is true on every n-th evaluation. The count restarts with each boot. */
const everyNth = (n: number, state = 'state') => `(${state}.passed = (${state}.passed ?? 0) + 1) % ${n} === 0`;

export const MUTANTS = listMutants({
  swim: {
    /** A member never refutes a suspicion about itself. */
    swimNeverRefutes: [['swim/view.ts', 'refute(state, update, sizer(ctx), ctx);', '{}']],
    /** A member refutes on behalf of a suspected peer by raising its incarnation, which only that peer may do. */
    swimInflatesOthers: [
      [
        'swim/view.ts',
        'if (!supersedes(update, stored)) return;',
        `$& if (update[STATUS] === SUSPECT && stored[STATUS] === ALIVE && update[INCARNATION] < 2 ** 31 - 1) {
          return acceptUpdate(state, [name, update[LIFE], update[INCARNATION] + 1, ALIVE], ctx);
        }`,
      ],
    ],
    /** A suspect is never marked dead. */
    swimNeverDetects: [
      ['swim/view.ts', 'acceptUpdate(state, [timer.n, timer.l, timer.i, DEAD, state.self], ctx);', ''],
    ],
    /** A suspect is marked dead when the suspicion timeout expires, even if it has refuted the suspicion. */
    swimActsOnStaleTimers: [
      [
        'swim/view.ts',
        'if (stored[LIFE] !== timer.l || stored[INCARNATION] !== timer.i || stored[STATUS] !== SUSPECT) return;',
        '',
      ],
    ],
    /** Dead members are never contacted, so the two sides of a partition never merge. */
    swimForgetsDead: [['swim/probing.ts', 'state.deadOrder.next(ctx.random)', 'undefined']],
    /** Signed mode: signatures are not verified, so a Byzantine member can raise the incarnations of others. */
    swimTrustsSignatures: [
      ['swim/signing.ts', 'if (ctx.signer?.verify(name, text, signature) !== true) return false;', ''],
    ],
    /** Signed mode: a suspicion is accepted even at an incarnation that the suspect never signed. */
    swimBelievesAccusers: [
      [
        'swim/signing.ts',
        'life === state.life && incarnation <= state.incarnation && (status !== LEFT || state.left)',
        'true',
      ],
      ['swim/signing.ts', 'ctx.signer?.verify(', '(status === ALIVE || status === LEFT) && $&'],
    ],
  },

  rumor: {
    /** Every fifth received rumor is delivered twice. */
    rumorDeliversTwice: [
      [
        'rumor/rumor.ts',
        'if (!knew) learn(state, rumor, ctx);',
        `$& if (!knew && ${everyNth(5)}) {
          ctx.emit({ kind: 'deliver', origin, originLife: life, sequence, value: rumor[3] });
        }`,
      ],
    ],
    /** After every fifth received rumor, a member delivers one that nobody broadcast. */
    rumorInvents: [
      [
        'rumor/rumor.ts',
        'if (!knew) learn(state, rumor, ctx);',
        `$& if (!knew && ${everyNth(5)}) {
          ctx.emit({ kind: 'deliver', origin, originLife: life, sequence: sequence + 1_000_000, value: rumor[3] + '?' });
        }`,
      ],
    ],
    /** Half of the received rumors are neither delivered nor forwarded. */
    rumorDropsHalf: [
      [
        'rumor/rumor.ts',
        'if (!knew) learn(state, rumor, ctx);',
        'if (!knew && ctx.random.next() < 0.5) knownOf(state, origin, life).add(sequence); else $&',
      ],
    ],
    /** Signed mode: signatures are not verified, so a Byzantine member can impersonate others. */
    rumorTrustsSignatures: [['rumor/rumor.ts', ' || !isAuthentic(rumor, ctx)', '']],
  },

  'anti-entropy': {
    /** Signed mode: signatures are not verified, so a Byzantine member can alter the entries that it relays. */
    antiEntropyTrustsSignatures: [['primitives/replica.ts', '!isSignedByWriter(entry, ctx.signer)', 'false']],
    /** A member never sends its first key. */
    antiEntropyDropsKey: [
      [
        'anti-entropy/anti-entropy.ts',
        'function receive(state: MapReplica, from: string, message: AntiEntropyMessage, ctx: AntiEntropyContext): void {',
        `function receive(state, from, message, baseCtx) {
          const first = state.map.sorted()[0]?.key;
          const withoutFirst = (sent) => sent.type === 'entries'
            ? { ...sent, items: sent.items.filter((_, i) => sent.items[i - (i % 3)] !== first) }
            : sent;
          const ctx = {
            ...baseCtx,
            send: (to, sent) => baseCtx.send(to, withoutFirst(sent)),
            stream: (to, sent) => baseCtx.stream(to, withoutFirst(sent)),
          };`,
      ],
    ],
    /** Every fifth write at a member is acknowledged but not applied. */
    antiEntropyForgetsAcknowledged: [
      [
        'primitives/replica.ts',
        'storeEntry(replica, { key, version, value }, ctx, id);',
        `if (!(${everyNth(5, 'replica')})) $&`,
      ],
    ],
    /** A merge keeps the older version, so newer writes are lost. */
    antiEntropyTakesOlder: [
      [
        'primitives/replica.ts',
        'if (!replica.map.wins(entry)) return false;',
        'if (entry.version >= replica.map.get(entry.key)?.version) return false;',
      ],
    ],
    /** Every seventh received entry gets a value that no client wrote. */
    antiEntropyInvents: [
      [
        'primitives/replica.ts',
        'storeEntry(replica, entry, ctx, undefined);',
        `if (${everyNth(7, 'replica')} && entry.value !== null) entry = { ...entry, value: entry.value + '?' }; $&`,
      ],
    ],
    /** Writes are ordered by wall clock alone. With clock skew, a write can lose to one that causally precedes it. */
    antiEntropyWallClock: [
      [
        'primitives/replica.ts',
        'const version = encodeVersion(time, ctx.self, ctx.life);',
        `const physical = { wallMs: Math.floor(ctx.now()), counter: time.counter };
        const version = encodeVersion(physical, ctx.self, ctx.life);`,
      ],
      [
        'primitives/replica.ts',
        'storeEntry(replica, { key, version, value }, ctx, id);',
        `if (version >= (replica.map.get(key)?.version ?? '')) $&`,
      ],
    ],
    /** A tombstone is overwritten by any received value, even an older one, so deleted values reappear. */
    antiEntropyResurrects: [
      [
        'primitives/replica.ts',
        'if (!replica.map.wins(entry)) return false;',
        `if (replica.map.get(entry.key)?.value === null && entry.value !== null) {
          storeEntry(replica, entry, ctx);
          return true;
        }
        $&`,
      ],
    ],
  },

  bracha: {
    /**
     * READY needs more than n/2 ECHOs instead of (n + f)/2, so equivocating members can split the READYs of correct
     * ones. The two quorums are equal for n = 2, 3, 4 and 6; for n = 5, one Byzantine member is enough.
     */
    brachaBrokenQuorum: [['bracha/bracha.ts', 'Math.floor((n + f) / 2) + 1', 'Math.floor(n / 2) + 1']],
    /** No READY is sent on f + 1 READYs, so a member waits forever if a Byzantine member withholds votes from it. */
    brachaNoAmplification: [['bracha/bracha.ts', 'amplifyQuorum: f + 1', 'amplifyQuorum: Infinity']],
    /** Broadcast instances are keyed by value alone, so a second broadcast of the same value is lost. */
    brachaKeyedByValue: [
      [
        'bracha/bracha.ts',
        '[, origin, life, sequence]: Vote): BrachaInstance {\n  const number = state.numbers.of(origin, life, sequence);',
        '[, origin, life, sequence, number]) {',
      ],
    ],
    /** Each READY after the first 2f + 1 delivers the broadcast again. */
    brachaDeliversTwice: [
      ['bracha/bracha.ts', 'if (instance.delivered !== undefined) return;', ''],
      ['bracha/instance.ts', 'export function releaseVotes(instance: BrachaInstance): void {', '$& return;'],
    ],
    /** Duplicate votes are counted, so one Byzantine member can form a quorum by voting repeatedly. */
    brachaCountsVotesTwice: [
      [
        'bracha/bracha.ts',
        'if (!countVote(instance, phase, voter, value)) continue;',
        'if (phase !== SEND && instance.voted[voter] !== undefined) instance.voted[voter] = 0; $&',
      ],
    ],
    /** READY is sent on f READYs instead of f + 1, so Byzantine members alone can make all others vote. */
    brachaAmplifiesEarly: [['bracha/bracha.ts', 'amplifyQuorum: f + 1', 'amplifyQuorum: f']],
  },

  cassandra: {
    /** The phi accrual detector never marks a member down. */
    cassandraNeverConvicts: [
      [
        'cassandra/liveness.ts',
        'if (wasPaused || !endpoint.phi.isConvicted(now, ctx.settings.phiThreshold)) continue;',
        'continue;',
      ],
    ],
    /** A member that is marked down stays down until its next generation. */
    cassandraNeverReinstates: [
      ['cassandra/liveness.ts', 'state.unreachable.add(endpoint.name);', '$& endpoint.echoAt = Infinity;'],
    ],
    /** Unreachable members are never contacted, so the two sides of a long partition never merge. */
    cassandraForgetsUnreachable: [
      ['cassandra/gossip.ts', 'const targets = live.sample(1);', '$& if (targets.length > 0) return targets;'],
    ],
    /** A peer's application state keeps the first value received and ignores updates. */
    cassandraKeepsFirstState: [
      [
        'cassandra/endpoint.ts',
        'if (stored === undefined || stored[VERSION] < state[VERSION])',
        'if (stored === undefined || (stored[VERSION] < state[VERSION] && (state[KEY] === STATUS || state[KEY] === LOAD)))',
      ],
    ],
    /** Versions are compared across generations, where they are not comparable. */
    cassandraIgnoresGenerations: [
      [
        'cassandra/liveness.ts',
        '} else if (order > 0) replaceEndpoint(state, stored, delta, ctx);',
        `} else if (stored.life > 0) {
          if (deltaVersion(delta) > stored.version) replaceEndpoint(state, stored, delta, ctx);
        $&`,
      ],
      [
        'cassandra/gossip.ts',
        'if (order > 0) {',
        `if (!isPlaceholder(stored) && name !== state.self) {
          if (version > stored.version) wanted.push([name, life, generation, 0]);
          else if (version < stored.version) newer.push(deltaAbove(stored, 0));
        } else $&`,
      ],
    ],
  },

  akka: {
    /**
     * Of two concurrent states, a member keeps its own. It does not reply, or two such members would gossip back and
     * forth forever.
     */
    akkaNeverMerges: [
      [
        'akka/cluster.ts',
        'return { next: mergeGossip(remote, local), talkBack: true };',
        'return { next: local, talkBack: false };',
      ],
    ],
    /** An unreachable member stays unreachable. */
    akkaNeverReachable: [['akka/monitoring.ts', '!detector.isAvailable(now)', '$& || marked.includes(id)']],
    /** The leader moves leaving members back to up. */
    akkaRevivesLeaving: [['akka/cluster.ts', 'withStatus(next, id, EXITING)', 'withStatus(next, id, UP)']],
    /** The leader acts without waiting until all members have seen the state. */
    akkaIgnoresConvergence: [['akka/cluster.ts', 'if (isConverged(gossip, state.id, unreachable))', 'if (true)']],
  },

  consul: {
    /** A member never refutes a suspicion about itself. */
    consulNeverRefutes: [['consul/view.ts', 'if (!refute(state, update, updateBytes, ctx)) return;', 'return;']],
    /** Each confirmation restarts the suspicion timeout instead of shortening it. */
    consulConfirmationsRestart: [
      ['consul/view.ts', 'if (!confirm(suspicion, by)) return;', 'return startSuspicion(state, update, ctx);'],
      [
        'consul/view.ts',
        'if (confirmationsOf(suspicion) !== timer.c || state.left) return;',
        '$& if (remainingOf(suspicion, ctx.monotonic()) > 1) return;',
      ],
    ],
    /** Dead members are never contacted. */
    consulForgetsDead: [
      ['consul/view.ts', 'if (status === DEAD && state.gossipPeers.has(name))', 'if (false)'],
      ['consul/probing.ts', 'const dead = state.deadOrder;', '$& return;'],
    ],
  },

  push: {
    /** Only the first datagram of a state is sent, so the last keys never reach other members. */
    pushFirstPartOnly: [['push/push.ts', 'of messages) ctx.send', 'of messages.slice(0, 1)) ctx.send']],
  },

  hybrid: {
    /** Members only push, so a member that misses an entry while it is being pushed never gets it. */
    hybridNeverPulls: [['hybrid/hybrid.ts', 'if (!pulls) return;', 'return;']],
    /** Every fifth received broadcast is delivered twice. */
    hybridDeliversTwice: [
      [
        'hybrid/hybrid.ts',
        'return true;',
        `if (${everyNth(5)}) {
          const { origin, life: originLife, sequence } = instance;
          ctx.emit({ kind: 'deliver', origin, originLife, sequence, value: entry.value });
        }
        $&`,
      ],
    ],
    /** Broadcasts are neither pushed nor included in responses to pulls. */
    hybridHidesBroadcasts: [
      ['hybrid/hybrid.ts', '[...state.recent.values()]', `$&.filter(({ shelf }) => shelf !== 'broadcasts')`],
      ['hybrid/hybrid.ts', 'COLLECTIONS.forEach((shelf, i) => {', `$& if (shelf === 'broadcasts') return;`],
    ],
  },

  aggregation: {
    /** An exchange is abandoned when its response is late. The peer has already applied it, so mass is lost. */
    aggregationLosesMass: [
      ['aggregation/aggregation.ts', '    sendRequest(state, peer, ctx);', 'state.pending.delete(peer);'],
    ],
    /** Each copy of a duplicated offer is applied, so mass is lost or doubled. */
    aggregationDoublesMass: [['aggregation/aggregation.ts', 'response === undefined || isNewer', 'true']],
    /** Maximum and minimum carry over between epochs, so they do not track the inputs. */
    aggregationKeepsMaximum: [
      [
        'aggregation/aggregation.ts',
        'function enterEpoch(state: AggregationState, epoch: number, age: number, ctx: AggregationContext): void {',
        '$& const isFirst = state.epoch === 0;',
      ],
      [
        'aggregation/aggregation.ts',
        `state.max = state.input;
  state.min = state.input;`,
        'if (isFirst) { $& } else mergeExtremes(state, { max: state.input, min: state.input });',
      ],
    ],
  },

  consensus: {
    /** A quorum is a majority of the known voters, so a member that knows only itself decides immediately. */
    consensusMajorityOfKnown: [
      [
        'consensus/consensus.ts',
        'proposableValue(instance, state.quorum)',
        'proposableValue(instance, quorumOf(instance.votes.size))',
      ],
      [
        'consensus/consensus.ts',
        'chosenValue(instance, state.quorum)',
        'chosenValue(instance, quorumOf(instance.votes.size))',
      ],
    ],
    /** Votes are not restored after a restart with state, so a voter can help a second value reach a majority. */
    consensusForgetsVotes: [['consensus/consensus.ts', `case 'vote': {`, '$& break;']],
    /** A member that has lost its state votes again. */
    consensusNewLifeVotes: [['consensus/consensus.ts', 'canVote: ctx.life === 1', 'canVote: true']],
    /** Decisions are not gossiped, so a member that missed the votes never learns the outcome. */
    consensusTellsNobody: [
      ['consensus/consensus.ts', 'if (digest === null || !ctx.peers.has(from)) return;', 'return;'],
    ],
  },
});

/**
 * Gossip from unknown members is ignored. If a member crashes right after admitting a new one, the others never learn
 * of the new member.
 */
const akkaIgnoresStrangers: readonly SourceEdit[] = [
  ['akka/cluster.ts', 'else sendGossip(state, from, ctx);\n    return;', 'return;'],
  ['akka/cluster.ts', 'if (hasPrunedClockEntry(remote, local))', 'if (false)'],
  ['akka/cluster-merge.ts', 'if (local === undefined || !isAdmissible(local, from))', 'if (true)'],
  [
    'akka/cluster-merge.ts',
    'if (gossip === undefined || now - state.searchedAt < ctx.settings.joinRetryMs) return;',
    'return;',
  ],
];

/**
 * Mutants that only one random plan in thousands exposes. No test searches for them; corpus/ has a plan for each. Most
 * revert the fix of a real bug.
 */
export const RARE_MUTANTS = listMutants({
  akka: {
    akkaIgnoresStrangers,
    /**
     * When a member rejoins, only one of its earlier incarnations is downed, and the others block convergence forever.
     * Gossip from unknown members is ignored too, because it would mask the bug.
     */
    akkaDownsOneFormer: [...akkaIgnoresStrangers, ['akka/cluster.ts', 'former.filter(', 'former.slice(0, 1).filter(']],
    /**
     * States are merged by Akka's original rules: a removed member's changes are lost with its vector clock entry, so a
     * member that it downed is up again.
     */
    akkaForgetsWithRemoved: [
      [
        'akka/cluster.ts',
        'const relation = compareGossip(remote, local);',
        'const relation = compareClocks(remote.c, local.c);',
      ],
      ['akka/cluster.ts', 'if (hasPrunedClockEntry(remote, local))', 'if (false)'],
    ],
    /**
     * An observer's reachability row is deleted when empty, so its version restarts at 1 and a stale row wins a merge.
     * All members may converge on marking each other unreachable.
     */
    akkaDropsEmptyRows: [
      [
        'akka/gossip.ts',
        '  const row: ReachabilityRow = [observer, (before',
        '  if (subjects.length === 0) return { ...gossip, r: gossip.r.filter(([name]) => name !== observer) };\n$&',
      ],
    ],
  },
  cassandra: {
    /** A member that restarts while its clock is behind keeps its generation, so peers discard its updates as stale. */
    cassandraKeepsGeneration: [
      ['cassandra/cassandra.ts', 'Math.max(records.generation + 1, seconds)', 'Math.max(records.generation, seconds)'],
    ],
  },
  consensus: {
    /** A proposer adopts the accepted value with the lowest ballot instead of the highest. */
    consensusTakesLowest: [
      [
        'consensus/instance.ts',
        'compareBallots(accepted.ballot, best.ballot) > 0',
        'compareBallots(accepted.ballot, best.ballot) < 0',
      ],
    ],
  },
  aggregation: {
    /** When two members send each other offers concurrently, both are applied, so the members merely swap values. */
    aggregationSwaps: [['aggregation/aggregation.ts', 'state.pending.has(from) && ctx.self < from', 'false']],
    /** A restarted member does not learn the age of its epoch, and may start the next one late. */
    aggregationKeepsOwnAge: [['aggregation/aggregation.ts', 'learnAge(state, message.ageMs, ctx);', '']],
  },
});

/** The maximum size of a shrunk plan that is still easy to read. */
export const READABLE_SIZE = { faults: 3, operations: 5, members: 7 } as const;

interface SizeAllowance extends Partial<Record<keyof typeof READABLE_SIZE, number>> {
  /** Restricts the allowance to plans that violate this property. Defaults to all properties. */
  readonly property?: string;
  readonly why: string;
}

/** Mutants that no plan within `READABLE_SIZE` can expose. */
const SIZE_ALLOWANCES: Readonly<Record<string, SizeAllowance>> = {
  antiEntropyForgetsAcknowledged: {
    property: 'stale-reads',
    operations: 6,
    why: 'it drops every fifth write of a boot, and one more read must reveal that',
  },
  antiEntropyInvents: {
    operations: 7,
    why: 'it corrupts every seventh entry that a boot receives, and a boot receives each write once',
  },
};

/**
 * Returns the larger plan size that the mutant needs to violate the property, or undefined if `READABLE_SIZE` is
 * enough.
 */
export function sizeAllowanceOf(mutant: string, property: string): SizeAllowance | undefined {
  const allowance = SIZE_ALLOWANCES[mutant];
  return allowance?.property === undefined || allowance.property === property ? allowance : undefined;
}
