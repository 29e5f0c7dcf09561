/**
 * Fuzzes a member with datagrams that it must drop: noise, corrupted frames, foreign frames, and intact frames without
 * a valid message. They are derived from a simulated run, so they cover every message kind. None may change a view or
 * crash the member.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Random } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { SUITE } from '../../../impl/suite.ts';
import { type Authenticator, encodeFrame, type WireFrame } from '../../../impl/wire/frame.ts';
import { split } from '../../../util/rng.ts';
import { planFromOptions } from '../../app/options/plan-from-options.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { type MemberReport, pairKey } from '../../clusters/common/control.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { MemberNode } from './member-node.ts';
import { bindSockets } from './sockets.ts';

const HOST = '127.0.0.1';
const CLUSTER = 0x5eed;
const [SELF, SENDER] = ['n1', 'n2'] as const;
const COUNT = 8000;

interface RecordedMessage {
  readonly channel: string;
  readonly message: unknown;
}

/** Records messages from a short run of the protocol suite, with a cap per kind so that no kind dominates. */
function recordMessages(): RecordedMessage[] {
  const byKind = new Map<string, RecordedMessage[]>();
  const recording = new Map(
    [...protocols].map(([channel, protocol]) => {
      const decode = (raw: unknown): unknown => {
        const message = protocol.decode(raw);
        const recorded = byKind.get(`${channel}.${protocol.kindOf(message)}`) ?? [];
        byKind.set(`${channel}.${protocol.kindOf(message)}`, recorded);
        if (recorded.length < 100) recorded.push({ channel, message: raw });
        return message;
      };
      return [channel, { ...protocol, decode }] as const;
    }),
  );
  // With the codec on, every message passes through its protocol's `decode`.
  const open = createOpenSim(recording, { codec: true });
  runPlanSync({ plan: suitePlan(), cluster: 'sim', open, deps: ANALYZER_DEPENDENCIES });
  return [...byKind.values()].flat();
}

it(`survives ${COUNT} bad datagrams without changing a view`, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-datagrams-'));
  const dropped = new Map<string, number>();
  let received = 0;
  let views: string[] = [];
  const onReport = (report: MemberReport): void => {
    if (report.type === 'view') views.push(`${report.channel} ${report.digest}`);
    if (report.type !== 'traffic') return;
    for (const [reason, count] of Object.entries(report.line.dropped)) {
      dropped.set(reason, (dropped.get(reason) ?? 0) + count);
    }
    for (const [count] of Object.values(report.line.received)) received += count;
  };
  const sockets = await bindSockets(HOST, undefined, 0);
  const senderPort = sockets.port === 1 ? 2 : 1;
  const roster = ['n1', 'n2', 'n3', 'n4'];
  const init = {
    type: 'init' as const,
    name: SELF,
    life: 1,
    boot: 1,
    roster,
    channels: suitePlan().channels,
    seed: 'datagrams',
    cluster: CLUSTER,
    stateFile: join(directory, 'state.jsonl'),
    restore: false,
    host: HOST,
    keys: Object.fromEntries(roster.map((peer) => [peer, pairKey('datagrams', SELF, peer)])),
  };
  const peers = [
    { name: SELF, host: HOST, port: sockets.port },
    { name: SENDER, host: HOST, port: senderPort },
  ];
  const origin = { ns: process.hrtime.bigint(), wallMs: Date.now() };
  const node = new MemberNode(init, protocols, sockets, peers, origin, { write: onReport, flush: () => undefined });
  const poll = async (): Promise<string> => {
    views = [];
    node.poll(1, false);
    while (views.length < SUITE.length) await new Promise((resolve) => setImmediate(resolve));
    return views.join();
  };
  const deliver = (bytes: Uint8Array): boolean =>
    sockets.udp.emit('message', bytes, { address: HOST, family: 'IPv4', port: senderPort, size: bytes.length });
  try {
    node.start([]);
    const before = await poll();
    const datagrams = badDatagrams(recordMessages(), split('datagrams', 'bad'));
    for (let sent = 0; sent < COUNT; sent++) deliver(datagrams.next().value as Uint8Array);
    expect(await poll()).toBe(before);
    // Control: a valid message does change the membership view.
    const greeting = { cluster: CLUSTER, from: SENDER, life: 1, channel: 'swim', message: { k: 'news', i: 0, u: [] } };
    deliver(encodeFrame(greeting, SELF));
    expect(await poll()).not.toBe(before);
  } finally {
    node.stop();
    rmSync(directory, { recursive: true, force: true });
  }
  // The member itself tries to reach seeds that have no address here.
  dropped.delete('no-address');
  expect(received + [...dropped.values()].reduce((sum, count) => sum + count, 0)).toBe(COUNT + 1);
  expect(dropped.size).toBeGreaterThan(4);
});

/** Produces tags of the right length without having a key. */
const FORGER: Authenticator = { tagBytes: 16, tag: () => new Uint8Array(16).fill(7), verify: () => false };

/** Yields bad datagrams endlessly. The sequence is deterministic for a given `random`. */
function* badDatagrams(recorded: readonly RecordedMessage[], random: Random): Generator<Uint8Array> {
  for (let number = 0; ; number++) {
    const { channel, message } = recorded[random.int(recorded.length)] as RecordedMessage;
    const frame: WireFrame = {
      cluster: CLUSTER,
      from: SENDER,
      life: 1,
      channel,
      message,
    };
    const forger = protocols.get(channel)?.authenticated === true ? FORGER : undefined;
    const encode = (overrides: Partial<WireFrame> = {}, tagged = forger): Uint8Array =>
      encodeFrame({ ...frame, ...overrides }, SELF, tagged);
    switch (number % 8) {
      case 0:
        yield noise(random, random.int(1500));
        break;
      case 1:
      case 2:
        yield withBitFlips(encode(), random);
        break;
      case 3: {
        const bytes = encode();
        yield bytes.subarray(0, random.int(bytes.length));
        break;
      }
      case 4:
        yield Buffer.concat([encode(), noise(random, 1 + random.int(64))]);
        break;
      case 5: {
        // The start of a frame, then noise. The noise is at least 8 bytes long, so that it never equals the replaced
        // bytes.
        const bytes = encode();
        const at = 8 + random.int(bytes.length - 16);
        yield Buffer.concat([bytes.subarray(0, at), noise(random, bytes.length - at)]);
        break;
      }
      case 6:
        yield encode([{ cluster: CLUSTER + 1 }, { from: 'nobody' }, { channel: 'nothing' }][random.int(3)]);
        break;
      default:
        // An intact frame without a valid message or, on authenticated links, a valid message with a forged tag.
        yield forger === undefined ? encode({ message: randomJunk(random, 3) }) : encode({}, forger);
    }
  }
}

function noise(random: Random, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => random.int(256));
}

function withBitFlips(bytes: Uint8Array, random: Random): Uint8Array {
  // Different bits, so that no flip undoes another one.
  const bits = Array.from({ length: bytes.length * 8 }, (_, bit) => bit);
  for (const bit of random.sample(bits, 1 + random.int(8))) {
    bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
  }
  return bytes;
}

/** Returns random plain data that is not a valid message of any protocol. */
function randomJunk(random: Random, depth: number): unknown {
  const leaves = [null, true, -1, 0.5, 2 ** 53, '', 'n1', Number.NaN];
  const pick = random.int(depth === 0 ? leaves.length : leaves.length + 4);
  if (pick < leaves.length) return leaves[pick];
  const inner = Array.from({ length: random.int(4) }, () => randomJunk(random, depth - 1));
  if (pick % 2 === 0) return inner;
  return Object.fromEntries(inner.map((value, index) => [`${'kuisvd'[random.int(6)]}${index}`, value]));
}

function suitePlan(): Plan {
  return planFromOptions(protocolSubject(), { seed: 'bench', time: 5000 });
}
