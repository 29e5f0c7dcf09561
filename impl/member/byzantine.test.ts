import { expect, it } from 'vitest';
import { withhold } from '../primitives/byzantine.ts';
import { ProtocolCluster } from '../protocol.testkit.ts';
import type { AnyProtocol, ByzantineBehaviour, Data } from '../protocol.ts';

type Message = { readonly n: number };

/**
 * Creates a protocol that, on request, sends a number to all peers and streams its negation to n2. Its view lists what
 * it received.
 */
function createSpeaker(byzantineBehaviours: Readonly<Record<string, ByzantineBehaviour<Message>>>): AnyProtocol {
  return {
    name: 'speaker',
    summary: '',
    source: '',
    role: 'map',
    workloads: [],
    settings: {},
    converges: false,
    claims: [],
    bounds: () => ({}),
    init: () => [] as number[],
    handle(state: number[], event, ctx) {
      if (event.type === 'message') state.push((event.message as Message).n);
      if (event.type !== 'operation') return;
      for (const to of ctx.roster) if (to !== ctx.self) ctx.send(to, { n: event.value });
      ctx.stream('n2', { n: -Number(event.value) });
    },
    view: (state: number[]) => [...state] as Data,
    decode: (raw) => raw as Message,
    kindOf: () => 'n',
    byzantineBehaviours,
  };
}

function createCluster(byzantineBehaviours: Readonly<Record<string, ByzantineBehaviour<Message>>>): ProtocolCluster {
  const names = ['n1', 'n2', 'n3'];
  const cluster = new ProtocolCluster({
    names,
    channels: [{ protocol: createSpeaker(byzantineBehaviours), settings: {} }],
  });
  cluster.startAll();
  return cluster;
}

it('a Byzantine behaviour rewrites both datagrams and streams until it is cleared', () => {
  const cluster = createCluster({
    tenfold: () => ({ tell: (to, { n }, stream) => [{ to, message: { n: 10 * n }, stream }] }),
  });
  cluster.member('n1').setBehaviour('speaker', 'tenfold');
  cluster.operate('n1', 'speaker', 1, 'say', 1);
  cluster.member('n1').setBehaviour('speaker', undefined);
  cluster.operate('n1', 'speaker', 2, 'say', 2);
  cluster.run(10);
  expect(cluster.view('n2')).toEqual([10, -10, 2, -2]);
  expect(cluster.view('n3')).toEqual([10, 2]);
});

it('a Byzantine behaviour sees incoming messages and sends periodically until it is cleared', () => {
  const byzantineBehaviours = {
    echo: () => {
      let last = 0;
      return {
        tell: () => [],
        hear: (_from: string, _life: number, message: Message) => {
          last = message.n;
        },
        everyMs: 100,
        act: () => (last === 0 ? [] : [{ to: 'n3', message: { n: 100 + last } }]),
      };
    },
  };
  const cluster = createCluster(byzantineBehaviours);
  const n1 = cluster.member('n1');
  n1.setBehaviour('speaker', 'echo');
  // Setting the same behaviour again must not start a second timer.
  n1.setBehaviour('speaker', 'echo');
  cluster.operate('n2', 'speaker', 1, 'say', 7);
  cluster.run(450);
  expect(cluster.view('n3')).toEqual([7, 107, 107, 107, 107]);
  expect(cluster.view('n1')).toEqual([7]);
  n1.setBehaviour('speaker', undefined);
  cluster.run(1000);
  expect(cluster.view('n3')).toHaveLength(5);
});

it('withhold drops all messages to a fixed half of the peers', () => {
  const cluster = createCluster({ withhold });
  cluster.member('n1').setBehaviour('speaker', 'withhold');
  for (let n = 1; n <= 3; n++) cluster.operate('n1', 'speaker', n, 'say', n);
  cluster.run(10);
  expect([cluster.view('n2'), cluster.view('n3')]).toEqual([[], [1, 2, 3]]);
});
