import { expect, it } from 'vitest';
import {
  type ConnectionEndpoint,
  type ConnectionListener,
  SimSocket,
  type SocketContext,
  type TcpSegment,
} from './connections.ts';

const MS = 1e6;

/** A fake network with 1 ms latency that can be partitioned, and a clock that the test advances. */
class FakeNetwork implements SocketContext {
  isPartitioned = false;
  readonly uplinkBacklogNs = () => 0;
  readonly failedHosts = new Set<string>();
  #now = 0;
  readonly #due: { readonly time: number; readonly callback: () => void }[] = [];
  readonly ends = new Map<string, TestEndpoint>();

  now(): number {
    return this.#now;
  }

  at(time: number, callback: () => void): void {
    this.#due.push({ time, callback });
    this.#due.sort((a, b) => a.time - b.time);
  }

  pass(_from: string, _to: string, _bytes: number, arrive: () => void): void {
    if (!this.isPartitioned) this.at(this.#now + MS, arrive);
  }

  isUp(member: string): boolean {
    return this.ends.get(member)?.isUp === true;
  }

  end(member: string): void {
    const end = this.ends.get(member);
    if (end !== undefined) end.isUp = false;
  }

  runUntil(timeMs: number): void {
    for (let [next] = this.#due; next !== undefined && next.time <= timeMs * MS; [next] = this.#due) {
      this.#due.shift();
      this.#now = next.time;
      next.callback();
    }
    this.#now = timeMs * MS;
  }

  dial(from: string, to: string): SimSocket {
    const end = this.ends.get(from);
    if (end === undefined) throw new Error(from);
    const side = new SimSocket(this, end);
    side.dial(
      () => to,
      end.listener('own'),
      (name) => (this.isUp(name) ? this.ends.get(name) : undefined),
    );
    return side;
  }
}

class TestEndpoint implements ConnectionEndpoint {
  readonly name: string;
  isUp = true;
  readonly events: string[] = [];
  readonly #network: FakeNetwork;

  constructor(network: FakeNetwork, name: string) {
    this.#network = network;
    this.name = name;
    network.ends.set(name, this);
  }

  send(to: string, segment: TcpSegment): void {
    this.#network.pass(this.name, to, segment.bytes.length, () => segment.to.arrive(segment));
  }

  accept(from: string): ConnectionListener {
    this.events.push(`from ${from}`);
    return this.listener('in');
  }

  listener(direction: string): ConnectionListener {
    const record = (text: string) => this.events.push(`${direction}: ${text}`);
    return {
      connected: () => record('connected'),
      refused: (why) => record(why),
      data: (bytes) => record(Buffer.from(bytes).toString()),
      closed: () => record('closed'),
    };
  }
}

function pair(): { readonly network: FakeNetwork; readonly a: TestEndpoint; readonly b: TestEndpoint } {
  const network = new FakeNetwork();
  return { network, a: new TestEndpoint(network, 'a'), b: new TestEndpoint(network, 'b') };
}

it('delivers bytes in order, and retransmits them after a partition heals', () => {
  const { network, a, b } = pair();
  const side = network.dial('a', 'b');
  network.runUntil(10);
  expect([a.events, b.events]).toEqual([['own: connected'], ['from a']]);
  side.write(Buffer.from('one '));
  network.isPartitioned = true;
  network.runUntil(20);
  side.write(Buffer.from('two '));
  side.write(Buffer.from('three'));
  side.close();
  network.runUntil(5000);
  expect(b.events).toEqual(['from a', 'in: one ']);
  network.isPartitioned = false;
  network.runUntil(20_000);
  expect(b.events).toEqual(['from a', 'in: one ', 'in: two ', 'in: three', 'in: closed']);
});

it('is refused by a member that is down, retries across a partition, and eventually times out', () => {
  const { network, a, b } = pair();
  b.isUp = false;
  network.dial('a', 'b');
  network.runUntil(10);
  expect(a.events).toEqual(['own: connection refused']);
  b.isUp = true;
  network.isPartitioned = true;
  network.dial('a', 'b');
  network.runUntil(2000);
  network.isPartitioned = false;
  network.runUntil(4000);
  expect(a.events.slice(1)).toEqual(['own: connected']);
  network.isPartitioned = true;
  network.dial('a', 'b');
  network.runUntil(100_000);
  expect(a.events.slice(2)).toEqual(['own: connection timed out']);
});

it("closes the connection if the peer's process has crashed", () => {
  const { network, a, b } = pair();
  const side = network.dial('a', 'b');
  network.runUntil(10);
  b.isUp = false;
  side.write(Buffer.from('hello'));
  network.runUntil(1000);
  expect(a.events).toEqual(['own: connected', 'own: closed']);
});

it('is neither closed nor refused by a failed host', () => {
  const { network, a, b } = pair();
  const side = network.dial('a', 'b');
  network.runUntil(10);
  b.isUp = false;
  network.failedHosts.add('b');
  side.write(Buffer.from('one'));
  network.dial('a', 'b');
  network.runUntil(70_000);
  expect(a.events).toEqual(['own: connected', 'own: connection timed out']);
});
