import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { listeningPorts, logTail, stateOf } from './process-state.ts';

test('the tail has the last five lines, without colours and blank lines', () => {
  expect(logTail('a\nb\nc\n\n\u001b[31md\u001b[0m\r\ne\nf  \n')).toEqual(['b', 'c', 'd', 'e', 'f']);
  expect(logTail(undefined)).toEqual([]);
  expect(logTail('x'.repeat(1e6))).toEqual(['x'.repeat(200)]);
});

test('a retry loop does not push its cause out of the tail', () => {
  const retries = Array.from({ length: 100 }, (_, count) => `retry ${count}`);
  expect(logTail(['retry 0', 'the lock is held', ...retries].join('\n'))).toEqual(['the lock is held', 'retry 99']);
});

// A JVM binds an IPv4 address as an IPv4-mapped one.
test.skipIf(process.platform !== 'linux').for([
  ['127.0.0.1', false],
  ['::1', false],
  ['::ffff:127.0.0.1', false],
  ['0.0.0.0', true],
  ['::', true],
] as const)('a port on %s is listed: %s', { tags: ['host'] }, async ([host, isListed], { skip }) => {
  const server = createServer().listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening').catch((error) => (host.includes(':') ? skip('no IPv6') : Promise.reject(error)));
  const { port } = server.address() as AddressInfo;
  expect(listeningPorts(process.pid)?.includes(port)).toBe(isListed);
});

test('the ports of a process that has exited are unknown, and not empty', () => {
  const aboveAnyPid = 2 ** 22 + 1;
  expect(stateOf('bye\n', aboveAnyPid)).toEqual({ log: ['bye'], ports: undefined });
});
