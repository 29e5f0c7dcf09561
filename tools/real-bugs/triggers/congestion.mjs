/** Fills the link to a paused Zenoh peer with messages that may be dropped, and then sends a query, which may not. */
import { setTimeout as sleep } from 'node:timers/promises';
import { finish, start, until } from './loopback.mjs';

const settings = { leaseMs: 20_000 };
const sender = await start(1, [], settings);
const paused = await start(2, [1], settings);
const read = () => sender.operate('read', { key: 'n2' });
await until(async () => (await read()).type === 'ok');
paused.child.kill('SIGSTOP');
for (let count = 0; count < 300; count++) await sender.operate('broadcast', 'x'.repeat(40_000));
setTimeout(() => paused.child.kill('SIGCONT'), 300);
const { type } = await read();
await sleep(500);
finish({ read: type, errors: sender.log.match(/ERROR.*/g) ?? [] });
