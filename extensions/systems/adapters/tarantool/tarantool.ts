/**
 * Tarantool's `swim` module implements the SWIM paper, including incarnations that refute suspicions. It is a Lua
 * library, so a member is a small program that starts the module, joins, and serves the member table over HTTP.
 */

import { refutationFrom } from '../../../../domain/model/claims/refutation-claim.ts';
import type { MemberObservation, ObservingClient, System } from '../../../../domain/model/system.ts';
import { namesByAddress } from '../../../../harness/adapters/names-by-address.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import { combinedLossRate } from '../../../../impl/primitives/effects.ts';
import type {
  Bounds,
  Claim,
  Conditions,
  Data,
  Exemption,
  MemberStatus,
  Outcome,
  RunEvidence,
  SettingsSpec,
} from '../../../../impl/protocol.ts';
import { forgottenMembers } from '../shared/forgotten-members.ts';
import { maxUnavailable } from '../shared/max-unavailable.ts';
import { MEMBER_METADATA, metadataClaims } from '../shared/member-metadata.ts';
import { seedAddressesOf } from '../shared/seed-hosts.ts';
import MEMBER_PROGRAM from './member.lua?raw' with { type: 'text' };

export type TarantoolSettings = {
  readonly heartbeatMs: number;
  readonly ackTimeoutMs: number;
  readonly gcMode: 'on' | 'off';
};

const settings: SettingsSpec<TarantoolSettings> = {
  heartbeatMs: {
    default: 1000,
    quick: 500,
    unit: 'ms',
    doc: 'Interval between pings; each goes to one member.',
    source: "Tarantool's module swim, heartbeat_rate",
    min: 10,
    max: 3_600_000,
  },
  ackTimeoutMs: {
    default: 30_000,
    // If this exceeds the heartbeat interval, crashes go undetected: corpus/systems/tarantool-death-unnoticed.json.
    quick: 200,
    unit: 'ms',
    doc: 'Timeout of a ping. Three consecutive timeouts mark a member dead.',
    source: "Tarantool's module swim, ack_timeout",
    min: 10,
    max: 3_600_000,
  },
  gcMode: {
    default: 'on',
    quick: 'off',
    unit: 'name',
    doc: 'on: dead members are forgotten and no longer pinged. off: they are pinged indefinitely.',
    source: "Tarantool's module swim, gc_mode",
    values: ['on', 'off'],
  },
};

/** Consecutive unacknowledged pings after which a member is marked dead: NO_ACKS_TO_DEAD in src/lib/swim/swim.c. */
const LOST_PINGS = 3;

export function tarantoolBounds({ heartbeatMs, ackTimeoutMs }: TarantoolSettings, conditions: Conditions): Bounds {
  const { n, livesLost, stayDown = livesLost, schedulingMs } = conditions;
  // The probe order is reshuffled each round, so two pings of the same member may be up to two rounds apart.
  const contactMs = 2 * n * (heartbeatMs + schedulingMs);
  // A member checks for unacknowledged pings once per ack timeout, and then pings again immediately.
  const detectionMs = contactMs + LOST_PINGS * (heartbeatMs + 2 * ackTimeoutMs + schedulingMs);
  // Three steps: the suspect learns of the suspicion, its refutation is gossiped, and a member that missed it gets it
  // with a ping.
  const refutationMs = 3 * contactMs + 2 * ackTimeoutMs;
  const convergenceMs = refutationMs + (stayDown.length > 0 ? detectionMs : 0);
  return { detectionMs, refutationMs, convergenceMs };
}

/**
 * A dead member is deleted at the first ping that times out after its status has been disseminated, which takes at most
 * a round.
 */
function retentionMs({ gcMode, heartbeatMs, ackTimeoutMs }: TarantoolSettings, _: unknown, { n }: Conditions): number {
  return gcMode === 'on' ? 2 * n * heartbeatMs + LOST_PINGS * ackTimeoutMs : Number.POSITIVE_INFINITY;
}

/** Exempts the running members that others marked dead and then deleted. */
function collectedMembers(chosen: TarantoolSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  if (chosen.gcMode === 'off' || !run.suspicions().some(({ wasUp, deadAtMs }) => wasUp && deadAtMs !== undefined))
    return [];
  const why = 'documented: with gc_mode on, members that were marked dead are forgotten, and never contacted again';
  const { detectionMs = 0 } = tarantoolBounds(chosen, conditions);
  return forgottenMembers({ why, timeoutMs: 0, reconnectMs: detectionMs }, conditions, run);
}

/** The members through which a suspect is also pinged: INDIRECT_PING_COUNT in swim.c. */
const PROXIES = 2;
/** Accepted probability that a ping to a running member leads to its being marked dead. */
const FALSE_POSITIVE_PROBABILITY = 1e-6;

/**
 * Returns why packet loss may get a member marked dead, if it may. Members whose link loses everything are not
 * connected.
 */
function whyPingsMayBeLost(conditions: Conditions): string | undefined {
  const lossy = conditions.effects.filter(({ lossRate = 1 }) => lossRate < 1);
  const inBursts = lossy.map(({ lossRate = 0, lossBurst = 1 }) => ({
    lossRate: Math.max(lossRate, 1 - 1 / lossBurst),
  }));
  const failure = (messages: number): number => 1 - (1 - combinedLossRate(inBursts)) ** messages;
  const proxies = Math.max(0, Math.min(PROXIES, conditions.n - 2 - maxUnavailable(conditions)));
  return failure(2) ** LOST_PINGS * failure(4) ** proxies > FALSE_POSITIVE_PROBABILITY
    ? `packet loss is high enough for ${LOST_PINGS} consecutive lost pings, which mark a member dead`
    : undefined;
}

const DOCUMENTATION = "Tarantool's documentation, module swim";

const convergence = guaranteed<TarantoolSettings>('convergence', {
  statement: 'After the heal, all members mark exactly the running members alive.',
  source: `${DOCUMENTATION}: overview (anti-entropy), gc_mode`,
  exemptions: collectedMembers,
});

const claims: readonly Claim<TarantoolSettings>[] = [
  convergence,
  refutationFrom(convergence, {
    statement:
      'A running member that was suspected is marked alive again. With gc_mode on, a dead one may never return.',
    source: `${DOCUMENTATION}: overview, incarnation, gc_mode`,
  }),
  guaranteed('detection', {
    statement: 'Every member marks a crashed member dead, or removes it, in bounded time.',
    source: `${DOCUMENTATION}: overview, ack_timeout`,
  }),
  guaranteed('ghosts', {
    statement: 'With gc_mode on, members that are dead or have left are removed from every member table.',
    source: `${DOCUMENTATION}: gc_mode, quit`,
  }),
  guaranteed('accuracy', {
    statement: 'No running, connected member is marked dead, even with 2% packet loss if four members run.',
    source: `${DOCUMENTATION}: overview (indirect pings); it gives no loss rate`,
    beyond: (_, conditions) => whyPingsMayBeLost(conditions),
  }),
  ...metadataClaims('payload', `${DOCUMENTATION}: set_payload`, collectedMembers),
];

const SWIM_PORT = 3301;
const VIEW_PORT = 8080;

/** Derives a member's identity from its address, so that it survives a restart. */
function identityOf(address: string): { readonly uri: string; readonly uuid: string } {
  const digits = address.split('.').map((octet) => Number(octet).toString(16).padStart(2, '0'));
  return { uri: `${address}:${SWIM_PORT}`, uuid: `00000000-0000-4000-8000-0000${digits.join('')}` };
}

const STATUSES: Readonly<Record<string, MemberStatus>> = {
  alive: 'alive',
  suspected: 'suspect',
  dead: 'dead',
  left: 'left',
};

interface SwimMember {
  readonly uri: string;
  readonly status: string;
  readonly incarnation: number;
  /** The member's key and value of the `register` workload, as a query string. */
  readonly payload?: string;
}

class TarantoolClient implements ObservingClient {
  readonly #address: string;
  readonly #names: ReadonlyMap<string, string>;
  #abort = new AbortController();

  constructor(address: string, names: ReadonlyMap<string, string>) {
    this.#address = address;
    this.#names = names;
  }

  async view(): Promise<MemberObservation> {
    const listed = (await this.#request('GET', '')).map((entry) => {
      const [address = ''] = entry.uri.split(':');
      const name = this.#names.get(address);
      const status = STATUSES[entry.status];
      if (name === undefined || status === undefined)
        throw new Error(`tarantool lists ${entry.uri} as ${entry.status}`);
      return { name, status, address, incarnation: entry.incarnation };
    });
    const entries = listed.map(({ name, status, address }) => ({ id: address, member: name, status, address }));
    // A member whose address changed may also be listed under its old one. Sort alive entries last, so that they win.
    listed.sort((a, b) => Number(a.status === 'alive') - Number(b.status === 'alive'));
    const incarnations = Object.fromEntries(listed.map(({ name, incarnation }) => [name, incarnation]));
    return { members: Object.fromEntries(listed.map(({ name, status }) => [name, status])), entries, incarnations };
  }

  async operate(f: string, argument: Data): Promise<Outcome> {
    const { key, value = '' } = argument as { readonly key: string; readonly value?: string };
    if (f !== 'read') {
      await this.#request('PUT', `payload/${f === 'write' ? new URLSearchParams({ [key]: value }) : ''}`);
      return { type: 'ok' };
    }
    const running = (await this.#request('GET', '')).filter(({ status }) => status !== 'dead' && status !== 'left');
    const [found = null] = running.flatMap(({ payload }) => new URLSearchParams(payload).getAll(key));
    return { type: 'ok', value: { value: found } };
  }

  async #request(method: string, path: string): Promise<SwimMember[]> {
    const response = await fetch(`http://${this.#address}:${VIEW_PORT}/${path}`, {
      method,
      signal: this.#abort.signal,
    });
    return (await response.json()) as SwimMember[];
  }

  async leave(): Promise<void> {
    await fetch(`http://${this.#address}:${VIEW_PORT}/leave`, { method: 'POST' });
  }

  close(): void {
    this.#abort.abort();
    this.#abort = new AbortController();
  }
}

export const tarantool: System<TarantoolSettings, ObservingClient> = {
  name: 'tarantool',
  summary: "Tarantool's SWIM implementation, the swim module",
  source: 'tarantool, as installed',
  role: 'membership',
  workloads: ['membership', 'register'],
  usualWorkloads: ['membership'],
  ...MEMBER_METADATA,
  settings,
  converges: true,
  claims,
  bounds: tarantoolBounds,
  retentionMs,
  program: 'tarantool',
  install: 'apt-get install tarantool',
  versionFlag: '--version',
  // With the default settings, failure detection takes minutes.
  usualTimeMs: 400_000,
  discovery: 'seeds',
  command(member) {
    const { address, settings: chosen } = member;
    const config = {
      host: address,
      swim: {
        ...identityOf(address),
        heartbeat_rate: chosen.heartbeatMs / 1000,
        ack_timeout: chosen.ackTimeoutMs / 1000,
        gc_mode: chosen.gcMode,
      },
      port: VIEW_PORT,
      seeds: seedAddressesOf(member).map(identityOf),
    };
    return { args: ['member.lua'], files: { 'member.lua': MEMBER_PROGRAM, 'member.json': JSON.stringify(config) } };
  },
  connect: (member) => new TarantoolClient(member.address, namesByAddress(member)),
};
