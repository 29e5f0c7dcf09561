import { expect, it } from 'vitest';
import { PacketReader } from './queue-netlink.ts';
import { QueueRules } from './queue-rules.ts';

/** The kernel's message for a UDP packet from 10.0.0.1 to 10.0.0.2, with the first 28 bytes of that. */
function queued(ipBytes: number, fragmentField: number, udpLengthField: number): Buffer {
  const message = Buffer.alloc(20 + 4 + 28);
  message.writeUInt32LE(message.length, 0);
  message.writeUInt16LE(0x300, 4);
  message.writeUInt16LE(4 + 28, 20);
  message.writeUInt16LE(10, 22);
  const packet = message.subarray(24);
  packet.set([0x45], 0);
  packet.writeUInt16BE(ipBytes, 2);
  packet.writeUInt16BE(fragmentField, 6);
  packet.set([17, 0, 0, 10, 0, 0, 1, 10, 0, 0, 2], 9);
  packet.writeUInt16BE(udpLengthField, 24);
  return message;
}

function verdictOf(bytes: number, message: Buffer): string[] {
  const [rules, verdicts] = [new QueueRules(), [] as string[]];
  const faults = [{ id: 'mtu-1', type: 'mtu', links: 'all', bytes, atMs: 0, untilMs: 1000 } as const];
  rules.update({ seed: '1', faults, names: { '10.0.0.1': 'n1', '10.0.0.2': 'n2' }, nowMs: 0 }, 0);
  new PacketReader().read(message, (packet) => verdicts.push(rules.decide(packet, 0).verdict));
  return verdicts;
}

const MORE_FRAGMENTS = 0x2000;

it.each<[string, number, Buffer, string]>([
  ['a payload at the limit', 500, queued(528, 0, 508), 'accept'],
  ['one byte more', 500, queued(529, 0, 509), 'drop'],
  ['the first fragment of a payload at the limit', 2000, queued(1500, MORE_FRAGMENTS, 2008), 'accept'],
  ['the first fragment of a larger one', 2000, queued(1500, MORE_FRAGMENTS, 2009), 'drop'],
  ['a later fragment, which has no UDP header', 2000, queued(548, 185, 65_535), 'accept'],
])("--mtu limits a real system's payload, as in the simulator: %s", (_, bytes, message, verdict) => {
  expect(verdictOf(bytes, message)).toEqual([verdict]);
});
