/** Zenoh peers come and go while n2 is paused. Counts those of them about which a later peer is told. */
import { setTimeout as sleep } from 'node:timers/promises';
import { finish, start } from './loopback.mjs';

const settings = { leaseMs: 60_000 };
await start(1, [], settings);
const paused = await start(2, [1], settings);
paused.child.kill('SIGSTOP');
const ids = [];
for (const number of [3, 4, 5, 6, 7]) {
  const peer = await start(number, [1], settings);
  await peer.stop('SIGKILL');
  ids.push(peer.log.match(/Using ZID: (\w+)/)[1]);
}
paused.child.kill('SIGCONT');
await sleep(3000);
const later = await start(8, [2], settings, { RUST_LOG: 'zenoh::net=trace' });
await sleep(2000);
finish({
  terminated: ids.length,
  advertised: ids.filter((id) => later.log.includes(id)).length,
  hasLoggedGossip: later.log.includes('LinkState'),
});
