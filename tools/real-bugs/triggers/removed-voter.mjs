/** A Raft voter is removed while it is down, returns and campaigns. Shows whether the next election adopts its term. */
import { setTimeout as sleep } from 'node:timers/promises';
import { addressOf, finish, start, until } from './loopback.mjs';

const termOf = ({ log }) => Math.max(0, ...[...log.matchAll(/candidate state.* term=(\d+)/g)].map(([, term]) => term));
const numbers = [1, 2, 3, 4];
const members = [];
for (const number of numbers) members.push(await start(number, numbers));
await until(async () => Object.keys((await members[3].view()).members).length === numbers.length);
await members.pop().stop('SIGKILL');
await until(async () => (await fetch(`http://${addressOf(1)}:8080/voters/n4`, { method: 'DELETE' })).ok);
// By then, the leader has given up on telling n4 of its removal.
await sleep(3000);
const removed = await start(4, [], { electionTimeoutMs: 100 });
await sleep(4000);
const views = await Promise.all(members.map((member) => member.view()));
await members[views.findIndex(({ roles }) => roles.includes('leader'))].stop('SIGKILL');
await sleep(6000);
finish({ termOfRemoved: termOf(removed), termOfVoters: Math.max(...members.map(termOf)) });
