/** A proxy closes each of Zenoh's connections with the last message of its handshake, until the peer stops dialling. */
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { addressOf, finish, start } from './loopback.mjs';

const MAX_DIALS = 500;
let dials = 0;
createServer((dialler) => {
  if (++dials === MAX_DIALS) finish({ dials, hasGivenUp: false });
  const listener = connect(7447, addressOf(1)).on('error', () => dialler.destroy());
  dialler.on('error', () => listener.destroy()).pipe(listener);
  listener.once('data', (initAck) => {
    dialler.write(initAck);
    listener.once('data', (data) => {
      const openAck = data.subarray(0, 2 + data.readUInt16LE());
      dialler.end(openAck);
      dialler.destroySoon();
      listener.destroy();
    });
  });
}).listen(7447, addressOf(3));

await start(1, []);
await start(2, [3], { retryMs: 5 });
// The wait is longer than Zenoh's timeout for opening a link.
for (let seen; seen !== dials; await sleep(12_000)) seen = dials;
finish({ dials, hasGivenUp: true });
