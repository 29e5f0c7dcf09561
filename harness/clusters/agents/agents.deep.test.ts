/** Runs the bundled agents as local processes. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { localShell } from '../../../nemesis/linux/shell.ts';
import { readProcessStat } from '../../host/process-stat.ts';
import { AgentClient, agentArguments } from './agent-client.ts';
import type { InjectorMethods } from './injector.ts';
import type { MemberHostMethods } from './member-host.ts';
import type { Methods } from './rpc.ts';
import type { SidecarMethods } from './sidecar.ts';

const SLOW = { timeout: 60_000 };

function start<M extends Methods>(args: readonly string[], sendsHeartbeat = true) {
  const connection = localShell().start([process.execPath, ...args]);
  const agent = new AgentClient<M>(connection, { sendsHeartbeat });
  onTestFinished(() => agent.end());
  return { agent, connection };
}

function startInjector(journal = mkdtempSync(join(tmpdir(), 'hearsay-journal-'))) {
  onTestFinished(() => rmSync(journal, { recursive: true, force: true }));
  return { ...start<InjectorMethods>(agentArguments('injector', journal)), journal };
}

function startSleeper() {
  const child = spawn('sleep', ['600']);
  onTestFinished(() => void child.kill('SIGKILL'));
  const pid = child.pid ?? 0;
  return { child, id: { pid, startTime: readProcessStat(pid)?.startTime ?? '' } };
}

test.each(['injector', 'member-host', 'sidecar'] as const)(
  'the escaped %s bundle fits into one command-line argument',
  (agent) => {
    expect(Buffer.byteLength(agentArguments(agent).join('').replaceAll('$', '$$$$'))).toBeLessThan(128 * 1024);
  },
);

test('a killed agent is reported as lost, and calls to it fail immediately', async () => {
  const { agent, connection } = start<SidecarMethods>(agentArguments('sidecar'));
  await agent.call('ping', undefined);
  process.kill(connection.pid ?? 0, 'SIGKILL');
  expect(await agent.lost).toBe('SIGKILL');
  await expect(agent.call('ping', undefined)).rejects.toThrow('SIGKILL');
});

test('an agent survives a malformed request, and a clean shutdown is not reported as a loss', async () => {
  const { agent, connection } = start<SidecarMethods>(agentArguments('sidecar'));
  connection.write('{"id":1,"meth');
  await expect(agent.call('constructor' as 'ping', undefined)).rejects.toThrow('no method constructor');
  await agent.end();
  expect(await Promise.race([agent.lost, connection.ended.then(() => 'not lost')])).toBe('not lost');
});

test('the sidecar reports whether an address is reachable', async () => {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const endpoint = { host: '127.0.0.1', port: (server.address() as { port: number }).port, withinMs: 15_000 };
  const { agent } = start<SidecarMethods>(agentArguments('sidecar'));
  expect(await agent.call('reaches', endpoint)).toBe(true);
  await new Promise((resolve) => server.close(resolve));
  expect(await agent.call('reaches', endpoint)).toBe(true);
});

describe.runIf(process.platform === 'linux')('on Linux', () => {
  test('the sidecar reads the counters of its network namespace', async () => {
    const { agent } = start<SidecarMethods>(agentArguments('sidecar'));
    expect(await agent.call('readNetworkCounters', { files: ['dev', 'no-such-file'] })).toContain('lo:');
  });

  test('the member host kills its members when heartbeats stop, even if the connection stays open', async () => {
    const { agent } = start<MemberHostMethods>(agentArguments('member-host'), false);
    let pid = 0;
    const program = agent.addProgram((event) => {
      if (event.type === 'stdout') pid = Number(event.text);
    });
    const args = ['-e', 'console.log(process.pid); setInterval(() => {}, 1000)'];
    await agent.call('startMember', { program, args, environment: {} });
    await expect.poll(() => agent.call('ping', undefined).then(() => pid), SLOW).toBeGreaterThan(0);
    await agent.lost;
    expect(readProcessStat(pid)).toBeUndefined();
  });

  test('the injector waits for a process to exit, and is not fooled by pid reuse', async () => {
    const { agent } = startInjector();
    const { child, id } = startSleeper();
    expect(await agent.call('awaitExit', id)).toBe(false);
    expect(await agent.call('stateOf', { ...id, startTime: '1' })).toBe('exited');
    child.kill();
    await expect.poll(() => agent.call('awaitExit', id), SLOW).toBe(true);
  });

  test('the injector signals only processes of a journalled target, and none once it is restored', async () => {
    const { agent, journal } = startInjector();
    const { id } = startSleeper();
    const scope = { container: 'c'.repeat(64) };
    const kill = () => agent.call('signal', { scope, processes: [id], signal: 'SIGKILL' });
    await expect(kill()).rejects.toThrowErrorMatchingInlineSnapshot(
      `[AgentError: cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc is not a target of this run]`,
    );
    const spec = { scope, hasOwnNetwork: true, paused: [] };
    await agent.call('addTarget', spec);
    expect(JSON.parse(readFileSync(join(journal, 'targets.json'), 'utf8'))).toEqual([spec]);
    await kill();
    expect(await agent.call('awaitExit', id)).toBe(false);
    expect(await agent.call('restore', { scope })).toEqual({ isReachable: false, leftovers: [] });
    await expect(kill()).rejects.toThrowErrorMatchingInlineSnapshot(
      `[AgentError: it was already restored and accepts no more faults]`,
    );
  });

  test('a restarted injector exits without serving requests', async () => {
    const { agent, journal } = startInjector();
    await agent.call('ping', undefined);
    expect(existsSync(join(journal, 'targets.json'))).toBe(true);
    const restarted = startInjector(journal);
    await expect(restarted.agent.call('ping', undefined)).rejects.toThrow();
    expect(await restarted.connection.ended).toBe('');
  });
});
