/** The model of packet headers, by which payload bytes become bytes on the wire. */
import type { StreamCount, TrafficLine } from '../history.ts';

/** IPv4 header plus UDP header, or plus TCP header with timestamps. */
export const HEADER_BYTES = { udp: 20 + 8, tcp: 20 + 32 } as const;
const ETHERNET_MTU = 1500;

/** Returns how many TCP segments carry a message. */
export function segmentsOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / (ETHERNET_MTU - HEADER_BYTES.tcp)));
}

/**
 * Returns the header bytes of one packet of a `channel.kind`. A real system's messages are packets, of the kinds `udp`
 * and `tcp`.
 */
export function packetHeaderBytes(kind: string): number {
  return kind.endsWith('.tcp') ? HEADER_BYTES.tcp : HEADER_BYTES.udp;
}

/** Returns the header bytes of the messages of one kind. `perPacket` is its `packetHeaderBytes`. */
export function headerBytes(perPacket: number, messages: number, streamed: StreamCount | undefined): number {
  if (streamed === undefined) return messages * perPacket;
  const [overStreams, segments] = streamed;
  return (messages - overStreams) * HEADER_BYTES.udp + segments * HEADER_BYTES.tcp;
}

/** Returns all of a line's bytes in one direction, with their headers and `linkBytes` more for each packet. */
export function wireBytesOf(line: TrafficLine, direction: 'sent' | 'received', linkBytes = 0): number {
  let total = 0;
  for (const [kind, [messages, bytes]] of Object.entries(line[direction])) {
    const streamed = line.streamed?.[direction][kind];
    const packets = streamed === undefined ? messages : messages - streamed[0] + streamed[1];
    total += bytes + headerBytes(packetHeaderBytes(kind), messages, streamed) + linkBytes * packets;
  }
  return total;
}
