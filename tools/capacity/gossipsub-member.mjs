// One topic of js-libp2p's GossipSub with its default settings, over TCP, Noise and Yamux.
import { setTimeout as sleep } from 'node:timers/promises';
import { gossipsub } from '@chainsafe/libp2p-gossipsub';
import { noise } from '@chainsafe/libp2p-noise';
import { yamux } from '@chainsafe/libp2p-yamux';
import { identify } from '@libp2p/identify';
import { tcp } from '@libp2p/tcp';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { serveBroadcasts } from './broadcast-api.mjs';

// A dependency of libp2p calls this function, which Node.js 20 lacks.
Promise.withResolvers ??= () => {
  const resolvers = {};
  const promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }));
  return { promise, ...resolvers };
};

const { HOST, PEERS } = process.env;
const node = await createLibp2p({
  addresses: { listen: [`/ip4/${HOST}/tcp/4001`] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: { identify: identify(), pubsub: gossipsub({ emitSelf: true }) },
});
const { pubsub } = node.services;
const deliver = serveBroadcasts(HOST, (message) => pubsub.publish('load', Buffer.from(message)));
pubsub.addEventListener('message', ({ detail }) => deliver(Buffer.from(detail.data).toString()));
pubsub.subscribe('load');

async function stayConnected(peer) {
  let connection;
  for (;;) {
    if (connection?.status !== 'open') {
      connection = await node.dial(multiaddr(`/ip4/${peer}/tcp/4001`)).catch((error) => console.error(error.message));
    }
    await sleep(1000);
  }
}
await Promise.all(JSON.parse(PEERS).map(stayConnected));
