/**
 * Runs SWIM's failure detector alone, in lock-step periods. It drives the real `swim` protocol but strips all
 * piggybacked updates, so each probe depends only on its own messages. Suspicions are refuted immediately, so the next
 * probe of that member counts again.
 */

import { FastRandom } from '../../../harness/capacity/lockstep/fast-random.ts';
import type { Context, Data } from '../../../impl/protocol.ts';
import { settingsOf } from '../../../impl/protocol.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { split } from '../../../util/rng.ts';

export interface ProbeRequest {
  readonly n: number;
  /** The probability that a message is delivered (q_ml in the SWIM paper). */
  readonly arrives: number;
  /** The paper's k: the number of indirect probes. */
  readonly indirect: number;
  readonly periods: number;
  readonly seed: string;
}

export interface ProbeCounts {
  /** All members are alive, so every suspicion is false. */
  readonly falseSuspicions: number;
  readonly probes: number;
  /** The number of (member, period) pairs in which the member was probed at least once. */
  readonly probedMemberPeriods: number;
}

type SwimProbeState = ReturnType<typeof swim.init>;
type SwimProbeMessage = Parameters<typeof swim.kindOf>[0];

interface ProbeHost {
  readonly name: string;
  readonly index: number;
  readonly context: Context<SwimProbeMessage, ReturnType<typeof settings>>;
  readonly state: SwimProbeState;
  /** The indirect probe timer that the protocol set for the current period. */
  indirectTimer: Data;
}

interface Envelope {
  readonly from: ProbeHost;
  readonly to: ProbeHost;
  readonly message: SwimProbeMessage;
}

const NO_UPDATES: SwimProbeMessage['u'] = [];

function settings(indirect: number) {
  return { ...settingsOf(swim.settings, 'default'), indirectProbes: indirect };
}

export function simulateProbes(request: ProbeRequest): ProbeCounts {
  const { n, periods, seed } = request;
  const lossRandom = new FastRandom(seed, 'swim', 'loss');
  const roster = Array.from({ length: n }, (_, index) => `n${index + 1}`);
  const inFlight: Envelope[] = [];
  const byName = new Map<string, ProbeHost>();
  const swimSettings = settings(request.indirect);
  let now = 0;
  let isSettingUp = true;
  let falseSuspicions = 0;
  let probes = 0;
  let probedMemberPeriods = 0;
  const probedIn = new Int32Array(n).fill(-1);
  /** Suspicions to refute after the current step. */
  const suspicions: { readonly by: ProbeHost; readonly name: string; readonly incarnation: number }[] = [];

  for (const [index, name] of roster.entries()) {
    const context: ProbeHost['context'] = {
      self: name,
      life: 1,
      roster,
      settings: swimSettings,
      random: split(seed, 'swim', name),
      peers: { count: n - 1, sample: () => [], has: () => true },
      now: () => now,
      monotonic: () => now,
      send(to, message) {
        const target = byName.get(to);
        if (isSettingUp || target === undefined) return;
        inFlight.push({ from: host, to: target, message });
      },
      stream: () => undefined,
      setTimer(_delayMs, timer) {
        if (typeof timer === 'object' && timer !== null && 't' in timer && timer.t === 'indirect')
          host.indirectTimer = timer;
      },
      persist: () => undefined,
      reply: () => undefined,
      reach: () => undefined,
      announce: () => undefined,
      emit(observation) {
        if (observation.kind !== 'status' || observation.status !== 'suspect') return;
        falseSuspicions++;
        suspicions.push({ by: host, name: observation.subject, incarnation: observation.incarnation });
      },
    };
    const host: ProbeHost = { name, index, context, state: swim.init(context), indirectTimer: null };
    byName.set(name, host);
  }
  const hosts = [...byName.values()];

  const receive = (host: ProbeHost, from: string, message: SwimProbeMessage): void =>
    swim.handle(host.state, { type: 'message', from, fromLife: 1, message }, host.context);

  const refuteAll = (): void => {
    for (const { by, name, incarnation } of suspicions)
      receive(by, name, { k: 'news', i: incarnation + 1, u: NO_UPDATES });
    suspicions.length = 0;
  };

  /** Delivers or drops all in-flight messages, including the responses they trigger. */
  const deliver = (period: number): void => {
    for (let at = 0; at < inFlight.length; at++) {
      const { from, to, message } = inFlight[at] as Envelope;
      if (lossRandom.next() >= request.arrives) continue;
      receive(to, from.name, { ...message, u: NO_UPDATES });
    }
    inFlight.length = 0;
    if (suspicions.length > 0) throw new Error(`a message made a suspicion in period ${period}`);
  };

  for (const host of hosts) {
    swim.handle(host.state, { type: 'start', restored: undefined, seeds: [] }, host.context);
    for (const other of hosts) if (other !== host) receive(host, other.name, { k: 'news', i: 0, u: NO_UPDATES });
  }
  isSettingUp = false;

  for (let period = 0; period < periods; period++) {
    now = period * swimSettings.probeIntervalMs;
    for (const host of hosts) {
      swim.handle(host.state, { type: 'timer', timer: { t: 'probe' } }, host.context);
      refuteAll();
    }
    // At this point every in-flight message is a direct ping.
    for (const { to } of inFlight) {
      probes++;
      if (probedIn[to.index] !== period) probedMemberPeriods++;
      probedIn[to.index] = period;
    }
    deliver(period);
    now += swimSettings.probeTimeoutMs;
    for (const host of hosts) swim.handle(host.state, { type: 'timer', timer: host.indirectTimer }, host.context);
    deliver(period);
  }
  return { falseSuspicions, probes, probedMemberPeriods };
}
