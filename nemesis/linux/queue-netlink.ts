/** The messages of nfnetlink_queue. Headers are in the host's byte order, and values in that of the network. */
import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { attempt } from '../../util/attempt.ts';
import { COPIED, QUEUE_NUMBER } from './packet-filter.ts';
import { IP_PROTOCOLS } from './packet-matches.ts';

const HOST_ORDER = endianness() === 'LE';
const HEADER_BYTES = 20;
const MESSAGE = { packet: 0x300, verdict: 0x301 } as const;
const ATTRIBUTE = { packet: 1, verdict: 2, mark: 3, timestamp: 4, outDevice: 6, payload: 10 } as const;
const NLM_F_REQUEST = 1;

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
const aligned = (length: number): number => (length + 3) & ~3;

export interface QueuedPacket {
  id: number;
  /** When the kernel received it, by the wall clock. Infinity if the kernel did not say. */
  wallMs: number;
  /** As `addressKey` returns them. */
  source: number;
  destination: number;
  bytes: number;
  /** For UDP, the payload of the whole datagram, even if this is only its first fragment. */
  payloadBytes: number;
  /** The protocol number of its IP header. */
  protocol: number;
  /** Both are 0 unless it has the header of TCP or UDP. */
  sourcePort: number;
  destinationPort: number;
  /** The index of the device to which it was routed. 0 before routing. */
  device: number;
}

export const addressKey = (address: string): number =>
  address.split('.').reduce((key, part) => (key << 8) | Number(part), 0);

const UDP_HEADER_BYTES = 8;
const PORTS_BYTES = 4;

/** `copied` bytes of the packet begin at `start`. */
function readHeaders(packet: QueuedPacket, view: DataView, start: number, copied: number): void {
  const headerBytes = 4 * (view.getUint8(start) & 0xf);
  const isFirstFragment = (view.getUint16(start + 6) & 0x1fff) === 0;
  const [protocol, transportBytes] = [view.getUint8(start + 9), isFirstFragment ? copied - headerBytes : 0];
  const hasLength = protocol === IP_PROTOCOLS.udp && transportBytes >= UDP_HEADER_BYTES;
  const hasPorts = (protocol === IP_PROTOCOLS.udp || protocol === IP_PROTOCOLS.tcp) && transportBytes >= PORTS_BYTES;
  packet.bytes = view.getUint16(start + 2);
  packet.payloadBytes =
    (hasLength ? view.getUint16(start + headerBytes + 4) : packet.bytes - headerBytes) - UDP_HEADER_BYTES;
  packet.protocol = protocol;
  packet.source = view.getInt32(start + 12);
  packet.destination = view.getInt32(start + 16);
  packet.sourcePort = hasPorts ? view.getUint16(start + headerBytes) : 0;
  packet.destinationPort = hasPorts ? view.getUint16(start + headerBytes + 2) : 0;
}

export class PacketReader {
  readonly #packet: QueuedPacket = {
    id: 0,
    wallMs: 0,
    source: 0,
    destination: 0,
    bytes: 0,
    payloadBytes: 0,
    protocol: 0,
    sourcePort: 0,
    destinationPort: 0,
    device: 0,
  };
  #remainder = Buffer.alloc(0);
  #skippedIds = 0;

  /** Takes the next bytes of the stream of messages. A packet is valid only during its callback. */
  read(chunk: Buffer, onPacket: (packet: Readonly<QueuedPacket>) => void): void {
    const bytes = this.#remainder.length === 0 ? chunk : Buffer.concat([this.#remainder, chunk]);
    const view = viewOf(bytes);
    let at = 0;
    while (at + HEADER_BYTES <= bytes.length) {
      const end = at + aligned(view.getUint32(at, HOST_ORDER));
      if (end > bytes.length) break;
      // The other messages reject verdicts for packets that vanished with their device.
      if (view.getUint16(at + 4, HOST_ORDER) === MESSAGE.packet) onPacket(this.#parse(view, at + HEADER_BYTES, end));
      at = end;
    }
    this.#remainder = Buffer.from(bytes.subarray(at));
  }

  /**
   * Returns how many packets have found the queue or the socket's buffer full. Where /proc is hidden, the gaps in the
   * ids still show the second kind.
   */
  overflowed(): number {
    const table = attempt(() => readFileSync('/proc/self/net/netfilter/nfnetlink_queue', 'latin1')) ?? '';
    const rows = table.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
    const [inQueue = 0, inSocket = this.#skippedIds] = rows.find(([queue]) => queue === QUEUE_NUMBER)?.slice(5) ?? [];
    return inQueue + inSocket;
  }

  #parse(view: DataView, start: number, end: number): QueuedPacket {
    const packet = this.#packet;
    packet.wallMs = Infinity;
    packet.device = 0;
    for (let at = start; at < end; at += aligned(view.getUint16(at, HOST_ORDER))) {
      const type = view.getUint16(at + 2, HOST_ORDER);
      const value = at + 4;
      if (type === ATTRIBUTE.packet) {
        const id = view.getInt32(value);
        this.#skippedIds += (id - packet.id - 1) | 0;
        packet.id = id;
      } else if (type === ATTRIBUTE.timestamp) {
        packet.wallMs = view.getUint32(value + 4) * 1000 + view.getUint32(value + 12) / 1000;
      } else if (type === ATTRIBUTE.outDevice) {
        packet.device = view.getUint32(value);
      } else if (type === ATTRIBUTE.payload) {
        readHeaders(packet, view, value, view.getUint16(at, HOST_ORDER) - 4);
      }
    }
    return packet;
  }
}

export type Verdict = 'accept' | 'drop' | 'copy';

/** The kernel delivers the packets during the write, so a longer one would blur when each was released. */
export const VERDICTS_PER_WRITE = 64;
const VERDICT_BYTES = 40;

export class VerdictBatch {
  readonly #bytes = new Uint8Array(VERDICTS_PER_WRITE * VERDICT_BYTES);
  readonly #view = viewOf(this.#bytes);
  size = 0;

  constructor() {
    const view = this.#view;
    for (let at = 0; at < view.byteLength; at += VERDICT_BYTES) {
      view.setUint32(at, VERDICT_BYTES, HOST_ORDER);
      view.setUint16(at + 4, MESSAGE.verdict, HOST_ORDER);
      view.setUint16(at + 6, NLM_F_REQUEST, HOST_ORDER);
      view.setUint16(at + 18, QUEUE_NUMBER);
      view.setUint16(at + 20, 12, HOST_ORDER);
      view.setUint16(at + 22, ATTRIBUTE.verdict, HOST_ORDER);
      view.setUint16(at + 32, 8, HOST_ORDER);
      view.setUint16(at + 34, ATTRIBUTE.mark, HOST_ORDER);
    }
  }

  add(id: number, verdict: Verdict): void {
    const at = this.size++ * VERDICT_BYTES;
    this.#view.setUint32(at + 24, verdict === 'drop' ? 0 : 1);
    this.#view.setInt32(at + 28, id);
    this.#view.setUint32(at + 36, verdict === 'copy' ? COPIED : 0);
  }

  /** Empties the batch. The messages are valid until the next `add`. */
  take(): Uint8Array {
    const messages = this.#bytes.subarray(0, this.size * VERDICT_BYTES);
    this.size = 0;
    return messages;
  }
}
