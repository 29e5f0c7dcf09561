/** Runs members on loopback addresses, for bugs for which no plan was found. The first argument is the adapter. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const { default: adapter } = await import(resolve(process.argv[2]));
const quick = Object.fromEntries(Object.entries(adapter.settings).map(([name, setting]) => [name, setting.quick]));
const children = [];
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

/** The process id keeps concurrent triggers apart. */
export const addressOf = (number) => `127.${(process.pid >> 8) & 255}.${process.pid & 255}.${number}`;

/** Polls until `check` resolves to a truthy value, and returns that. */
export async function until(check) {
  for (const deadline = Date.now() + 20_000; Date.now() < deadline; await sleep(20)) {
    const value = await check().catch(() => undefined);
    if (value) return value;
  }
  throw new Error(`timed out: ${check}`);
}

export async function start(number, peers, settings = {}, variables = {}) {
  const identify = (each) => ({ name: `n${each}`, place: each - 1, address: addressOf(each) });
  const others = peers.filter((peer) => peer !== number).map(identify);
  const member = { ...identify(number), others, settings: { ...quick, ...settings } };
  const { args, environment } = adapter.command(member);
  const cwd = `runs/trigger-${process.pid}/${member.name}`;
  mkdirSync(cwd, { recursive: true });
  const child = spawn(adapter.program, args, { cwd, env: { ...process.env, ...environment, ...variables } });
  children.push(child);
  const closed = once(child, 'close');
  const client = adapter.connect(member);
  const view = async () => ({ members: await client.view(), roles: client.roles, isReady: client.isReady });
  const running = { ...client, view, child, log: '', stop: (signal) => child.kill(signal) && closed };
  for (const output of [child.stdout, child.stderr])
    output.on('data', (text) => {
      running.log += text;
    });
  await until(running.view);
  return running;
}

export function finish(result) {
  console.log(JSON.stringify(result));
  process.exit();
}
