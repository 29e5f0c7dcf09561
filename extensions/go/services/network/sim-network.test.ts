import { describe, expect, it } from 'vitest';
import type { KernelPacket } from '../../../../harness/clusters/sim/opaque-message.ts';
import { parseIp, SimAddresses } from '../../../../harness/clusters/sim/sim-addresses.ts';
import { Effects } from '../../../../nemesis/contract/effects.ts';
import { EventQueue } from '../../../../util/event-queue.ts';
import { split } from '../../../../util/rng.ts';
import { NAME_SERVER, SimNetwork } from './sim-network.ts';
import { ERRNO, LOOPBACK_IP } from './socket.ts';
import type { TcpListener, TcpSocket } from './tcp-socket.ts';
import type { UdpSocket } from './udp-socket.ts';

const MS = 1e6;
const PORT = 7000;
const KIB = 1024;

/** Members a and b, on a link whose `delays` say when the copies of a packet arrive, in ms. */
class Pair {
  delays: (from: string) => readonly number[] = () => [1];
  sentBytes = 0;
  readonly addresses = new SimAddresses(['a', 'b']);
  readonly faultEffects = new Effects();
  readonly uplinkBacklogNs = () => 0;
  readonly failedHosts = new Set<string>();
  readonly network;
  readonly a;
  readonly b;
  readonly #queue = new EventQueue<() => void>();
  #now = 0;

  constructor() {
    this.network = new SimNetwork(this, {
      resolve: (name) => (name === 'late' ? { addresses: ['10.0.0.2'], delayMs: 500, fault: 'f' } : { addresses: [] }),
    });
    this.a = this.network.hostOf('a');
    this.b = this.network.hostOf('b');
  }

  now(): number {
    return this.#now;
  }

  at(time: number, callback: () => void): void {
    this.#queue.push(time, callback);
  }

  transmit(from: string, _: string, packet: KernelPacket): void {
    this.sentBytes += packet.content.length;
    for (const delayMs of this.delays(from)) this.at(this.#now + delayMs * MS, packet.deliver);
  }

  wait(ms: number): void {
    let isOver = false;
    this.at(this.#now + ms * MS, () => (isOver = true));
    while (!isOver) {
      this.#now = this.#queue.nextTime;
      this.#queue.pop()?.();
    }
  }

  listen(): TcpListener {
    return this.b.listen('tcp', { ip: 0, port: PORT }) as TcpListener;
  }

  dial(): TcpSocket {
    return this.a.connect({ ip: this.b.ip(), port: PORT });
  }

  connected(): readonly [client: TcpSocket, server: TcpSocket] {
    const listener = this.listen();
    const client = this.dial();
    this.wait(10);
    return [client, listener.accept() as TcpSocket];
  }
}

const LOST = (): number[] => [];
const read = (socket: TcpSocket | UdpSocket): number => socket.read(new Uint8Array(1024 * KIB));

/** Sends the bytes and a FIN, and returns what arrives before the end of the stream. */
function transfer(pair: Pair, from: TcpSocket, to: TcpSocket, bytes: Buffer, readBytes: () => number): Buffer {
  const chunks: Uint8Array[] = [];
  for (let step = 0, written = 0; step < 100_000; step++) {
    if (written < bytes.length) written += Math.max(0, from.write(bytes.subarray(written)));
    else from.shutWrite();
    pair.wait(10);
    const buffer = new Uint8Array(readBytes());
    const count = to.read(buffer);
    if (count === 0) return Buffer.concat(chunks);
    if (count > 0) chunks.push(buffer.subarray(0, count));
    else expect(count).toBe(-ERRNO.EAGAIN);
  }
  throw new Error('the stream never ended');
}

describe('TCP', () => {
  it.each(Array.from({ length: 12 }, (_, seed) => seed))(
    'delivers a stream intact despite loss, duplicates, reordering and a slow reader (seed %i)',
    (seed) => {
      const random = split(`${seed}`, 'tcp');
      const pair = new Pair();
      const [client, server] = pair.connected();
      const loss = random.next() * 0.25;
      pair.delays = () =>
        [1, 2].filter((copy) => random.next() > (copy === 1 ? loss : 0.9)).map(() => random.next() * 9);
      const bytes = Buffer.from(Array.from({ length: random.int(500 * KIB) }, () => random.int(256)));
      const size = () => 1 + random.int(seed % 2 === 0 ? 2 * KIB : 200 * KIB);
      expect(transfer(pair, client, server, bytes, size).equals(bytes)).toBe(true);
      // The other direction stays open after a half-close.
      expect(transfer(pair, server, client, Buffer.from('reply'), size).toString()).toBe('reply');
    },
  );

  it('retransmits nothing if packets are only reordered by jitter', () => {
    const random = split('jitter', 'tcp');
    const pair = new Pair();
    pair.delays = () => [0.5 + 0.5 * random.next()];
    const [client, server] = pair.connected();
    transfer(pair, client, server, Buffer.alloc(600 * KIB), () => 1024 * KIB);
    expect(pair.sentBytes).toBe(600 * KIB);
  });

  it('refuses a connection to a closed port after one round trip', () => {
    const pair = new Pair();
    const client = pair.dial();
    pair.wait(1.5);
    expect(client.connectResult()).toBe(-ERRNO.EAGAIN);
    pair.wait(1);
    expect(client.connectResult()).toBe(-ERRNO.ECONNREFUSED);
  });

  it('times out connecting after 131 s, and the server accepts nothing if only its responses are lost', () => {
    const pair = new Pair();
    pair.delays = (from) => (from === 'a' ? [1] : []);
    const listener = pair.listen();
    const client = pair.dial();
    pair.wait(130_000);
    expect(client.connectResult()).toBe(-ERRNO.EAGAIN);
    pair.wait(2000);
    expect(client.connectResult()).toBe(-ERRNO.ETIMEDOUT);
    expect(listener.accept()).toBeUndefined();
  });

  it('repeats a SYN every second at first, and then backs off', () => {
    const pair = new Pair();
    const seconds: number[] = [];
    pair.delays = () => {
      seconds.push(pair.now() / 1e9);
      return [];
    };
    pair.dial();
    pair.wait(10_000);
    expect(seconds).toEqual([0, 1, 2, 3, 4, 5, 7]);
  });

  it('takes 3 to 6 s for a megabyte at 2% loss and a round trip of 40 ms, where Linux takes about 5', () => {
    const random = split('loss', 'tcp');
    const pair = new Pair();
    const [client, server] = pair.connected();
    pair.delays = () => (random.next() < 0.02 ? [] : [20]);
    transfer(pair, client, server, Buffer.alloc(5e6), () => 64 * KIB);
    expect(pair.now() / 5e9).toBeGreaterThan(3);
    expect(pair.now() / 5e9).toBeLessThan(6);
  });

  it('blocks a writer whose peer does not read, for as long as it takes, even if the window update is lost', () => {
    const pair = new Pair();
    const [client, server] = pair.connected();
    let written = 0;
    for (let round = 0; round < 5; round++, pair.wait(100))
      written += Math.max(0, client.write(Buffer.alloc(1024 * KIB)));
    pair.wait(2_000_000);
    expect([written, client.isWritable]).toEqual([384 * KIB, false]);
    pair.delays = LOST;
    expect(read(server)).toBe(128 * KIB);
    pair.delays = () => [1];
    pair.wait(121_000);
    expect([read(server), client.isWritable]).toEqual([128 * KIB, true]);
  });

  it('ends the stream when a process closes, and resets what is written afterwards', () => {
    const pair = new Pair();
    const [client, server] = pair.connected();
    server.write(Buffer.from('last'));
    server.close();
    pair.wait(10);
    expect([read(client), read(client), client.write(Buffer.from('x'))]).toEqual([4, 0, 1]);
    pair.wait(10);
    expect(client.write(Buffer.from('x'))).toBe(-ERRNO.EPIPE);
  });

  it('resets a connection that is closed with unread data, or before it was accepted', () => {
    const pair = new Pair();
    const listener = pair.listen();
    const [first, second] = [pair.dial(), pair.dial()] as const;
    pair.wait(10);
    first.write(Buffer.from('x'));
    pair.wait(10);
    listener.accept()?.close();
    listener.close();
    pair.wait(10);
    expect([read(first), read(second)]).toEqual([-ERRNO.ECONNRESET, -ERRNO.ECONNRESET]);
  });

  it('gives up on unacknowledged data after about 15 minutes', () => {
    const pair = new Pair();
    const [client] = pair.connected();
    pair.delays = LOST;
    client.write(Buffer.from('x'));
    pair.wait(920_000);
    expect(read(client)).toBe(-ERRNO.EAGAIN);
    pair.wait(20_000);
    expect(read(client)).toBe(-ERRNO.ETIMEDOUT);
  });

  it("detects a peer that has moved with Go's keep-alive, 150 s after its last response", () => {
    const pair = new Pair();
    const [client] = pair.connected();
    Object.assign(client.keepAlive, { isOn: true, idle: 15, interval: 15 });
    client.restartKeepAlive();
    pair.wait(301_000);
    pair.addresses.move('b');
    pair.wait(148_000);
    expect(read(client)).toBe(-ERRNO.EAGAIN);
    pair.wait(2000);
    expect(read(client)).toBe(-ERRNO.ETIMEDOUT);
  });

  it('gets a reset from the next holder of an address', () => {
    const pair = new Pair();
    const [client] = pair.connected();
    pair.addresses.move('b');
    pair.addresses.assign('c', 1);
    client.write(Buffer.from('x'));
    pair.wait(10);
    expect(read(client)).toBe(-ERRNO.ECONNRESET);
  });

  it('keeps a loopback listener from other hosts, and lets the client through a partition', () => {
    const pair = new Pair();
    pair.b.listen('tcp', { ip: LOOPBACK_IP, port: PORT });
    const [remote, local] = [pair.dial(), pair.b.connect({ ip: LOOPBACK_IP, port: PORT })] as const;
    pair.wait(10);
    expect([remote.connectResult(), local.connectResult()]).toEqual([-ERRNO.ECONNREFUSED, 0]);
    expect(pair.listen()).toBe(ERRNO.EADDRINUSE);
    expect(pair.b.listen('tcp', { ip: pair.a.ip(), port: PORT })).toBe(ERRNO.EADDRNOTAVAIL);
    pair.b.listen('tcp', { ip: pair.b.ip(), port: PORT });
    pair.delays = LOST;
    const client = pair.network.client.connect({ ip: pair.b.ip(), port: PORT });
    pair.wait(1);
    expect(client.connectResult()).toBe(0);
  });
});

describe('UDP', () => {
  it('drops what does not fit into the receive buffer, and refuses an oversized datagram', () => {
    const pair = new Pair();
    const receiver = pair.b.listen('udp', { ip: 0, port: PORT }) as UdpSocket;
    const sender = pair.a.associate({ ip: pair.b.ip(), port: PORT }) as UdpSocket;
    for (let count = 0; count < 1000; count++) sender.write(Buffer.alloc(64));
    pair.wait(10);
    expect(receiver.receive()?.from).toEqual(sender.local);
    let received = 1;
    while (read(receiver) === 64) received++;
    expect(received).toBe(256);
    expect(sender.write(Buffer.alloc(65_508))).toBe(-ERRNO.EMSGSIZE);
  });

  it('delays a DNS response, and counts that as an effect of its fault', () => {
    const pair = new Pair();
    const socket = pair.a.associate({ ip: parseIp(NAME_SERVER), port: 53 }) as UdpSocket;
    socket.write(Buffer.from([0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 4, ...Buffer.from('late'), 0, 0, 1, 0, 1]));
    pair.wait(499);
    expect(socket.isReadable).toBe(false);
    pair.wait(2);
    expect([...(socket.receive()?.bytes.subarray(-4) ?? [])]).toEqual([10, 0, 0, 2]);
    expect(pair.faultEffects.of('f').affected).toBe(1);
  });
});

it('a failed host sends nothing, and has forgotten its connections when it is back', () => {
  const pair = new Pair();
  const [client, server] = pair.connected();
  pair.failedHosts.add('b');
  server.close();
  const closedPort = { ip: pair.b.ip(), port: PORT + 1 };
  const [dialled, datagrams] = [pair.a.connect(closedPort), pair.a.associate(closedPort) as UdpSocket];
  datagrams.write(new Uint8Array(1));
  pair.wait(5000);
  expect([read(client), dialled.connectResult(), read(datagrams)]).toEqual(Array(3).fill(-ERRNO.EAGAIN));
  pair.failedHosts.clear();
  pair.wait(60_000);
  expect([read(client), dialled.connectResult()]).toEqual([-ERRNO.EAGAIN, -ERRNO.ECONNREFUSED]);
  client.write(new Uint8Array(1));
  pair.wait(10);
  expect(read(client)).toBe(-ERRNO.ECONNRESET);
});
