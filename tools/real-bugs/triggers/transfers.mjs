/** Stops Raft's leader gracefully, again and again. Counts the targets of a transfer that a heartbeat made followers. */
import { setTimeout as sleep } from 'node:timers/promises';
import { finish, start, until } from './loopback.mjs';

const TRANSFERS = 100;
const numbers = [1, 2, 3];
const launch = (number) => start(number, numbers, { electionTimeoutMs: 100 });
const members = [];
for (const number of numbers) members.push(await launch(number));

async function leader() {
  const views = await Promise.all(members.map((member) => member.view()));
  const isFormed = views.every((view) => view.isReady && Object.keys(view.members).length === numbers.length);
  return isFormed && numbers[views.findIndex(({ roles }) => roles.includes('leader'))];
}

let failed = 0;
for (let transfer = 0; transfer < TRANSFERS; transfer++) {
  const number = await until(leader);
  await sleep(60);
  for (const member of members) member.log = '';
  await members[number - 1].stop('SIGTERM');
  await sleep(30);
  if (members.some(({ log }) => /^.*candidate state.*\n.*follower state.* leader=\d/.test(log))) failed++;
  members[number - 1] = await launch(number);
}
finish({ transfers: TRANSFERS, failed });
