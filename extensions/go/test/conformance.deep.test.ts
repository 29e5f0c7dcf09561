/**
 * Go services meet the same network and process in the simulator as on Linux. conformance/ reports what it sees.
 */
// @module-tag slow

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import { type FaultFlags, propertyOf, requestOf, seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import { syscallError } from '../../../nemesis/syscall-error.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { bareService } from '../services/bare-service.testkit.ts';
import { hasGo } from '../services/build/go-modules.testkit.ts';

const PROGRAM = fileURLToPath(new URL('conformance', import.meta.url));
const [PEER, PEER_ADDRESS] = [['peer', ':7000'], 'n2:7000'];

/** The arguments of n1 in the current run. All other members are its peers. */
let firstArgs: readonly string[] = [];
const service = bareService('conformance', PROGRAM, {
  command: ({ place }) => ({
    args: place === 0 ? firstArgs : firstArgs[0] === 'calls' ? ['calls', 'n1:7000', 'backs-off'] : PEER,
  }),
});
const protocols = new Map([[service.name, service]]);

function planOf(timeMs: number, seed = 'a', faults: FaultFlags = {}): Plan {
  const request = requestOf(seed, faults, { protocols: [service.name], nodes: 2, timeMs });
  return makePlan(request, { protocols: [service], workloads: [...workloads.values()] });
}

function simulate(args: readonly string[], plan: Plan) {
  firstArgs = args;
  return rerunIfStalled(() => {
    const logs = { n1: '', n2: '' };
    const hash = createHash('sha256');
    const log = (member: string, text: string): void => {
      logs[member as keyof typeof logs] += text;
      hash.update(text);
    };
    const open = createOpenSim(protocols, { createLogger: () => log });
    const record = (line: object): void => void hash.update(JSON.stringify(line));
    const { properties } = runPlanSync({ plan, cluster: 'sim', open, deps: { protocols, checkers }, record });
    return {
      ...logs,
      noCrash: propertyOf(properties, 'no-crash'),
      effect: propertyOf(properties, 'fault-effect'),
      hash: hash.digest('hex'),
    };
  });
}

const resultsIn = (log: string): string[] => [...log.matchAll(/^result (.*)$/gm)].map(([, result = '']) => result);

/** Runs a client and its peer natively. The peer is killed, started again, sent SIGTERM, and started again. */
async function runNatively(): Promise<{ readonly client: string; readonly peer: string }> {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-conformance-'));
  const children: ChildProcess[] = [];
  onTestFinished(() => {
    for (const child of children) child.kill('SIGKILL');
    rmSync(cwd, { recursive: true, force: true });
  });
  execFileSync('go', ['build', '-o', join(cwd, 'program'), '.'], { cwd: PROGRAM });
  const logs = { client: '', peer: '' };
  const printed = (role: keyof typeof logs, pattern: RegExp) =>
    vi.waitUntil(() => pattern.exec(logs[role]), { timeout: 120_000 });
  const start = (role: keyof typeof logs, address: string): ChildProcess => {
    const child = spawn(join(cwd, 'program'), [role, address], { cwd, stdio: ['ignore', 'pipe', 'inherit'] });
    child.stdout.on('data', (text) => (logs[role] += text));
    children.push(child);
    return child;
  };
  const listening = (count: number) => printed('peer', new RegExp(`(?:listening on (\\S+)\\n[^]*?){${count}}`));
  const first = start('peer', '127.0.0.1:0');
  const [, address = ''] = await listening(1);
  start('client', address);
  await printed('client', /waiting for the kill/);
  first.kill('SIGKILL');
  await printed('client', /result done.*\n/);
  const second = start('peer', '127.0.0.1:0');
  await listening(2);
  second.kill('SIGTERM');
  await once(second, 'exit');
  start('peer', '127.0.0.1:0');
  await listening(3);
  return logs;
}

describe.skipIf(!hasGo)('a Go service in the simulator (needs go)', () => {
  const onPeer = { targets: ['n2'], restart: 'with-state' } as const;

  it("passes nettest's TestConn over loopback, and relayed by another member", () => {
    const { n1 } = simulate(['nettest', PEER_ADDRESS], planOf(60_000));
    expect(n1).toMatch(/^PASS$/m);
    for (const path of ['loopback', 'relayed'])
      expect(n1.match(new RegExp(`--- PASS: ${path}/`, 'g'))).toHaveLength(11);
  });

  it.skipIf(process.platform !== 'linux')('sees the same errors, signals and files as on Linux', async () => {
    const faults: Plan['faults'] = [
      { id: 'f1', type: 'kill', atMs: 20_000, untilMs: 22_000, ...onPeer },
      { id: 'f2', type: 'restart', atMs: 25_000, untilMs: 26_000, graceMs: 1000, ...onPeer },
    ];
    const simulated = simulate(['client', PEER_ADDRESS], { ...planOf(30_000), faults });
    const native = await runNatively();
    expect(resultsIn(native.client)).toHaveLength(46);
    expect(resultsIn(simulated.n1)).toEqual(resultsIn(native.client));
    expect(resultsIn(native.peer).at(-1)).toBe('journal: start;start;terminated;start;');
    expect(resultsIn(simulated.n2)).toEqual(resultsIn(native.peer));
  });

  it('loses its files in a restart without state', () => {
    const kill = { id: 'f1', type: 'kill', atMs: 2000, untilMs: 3000, ...onPeer, restart: 'without-state' } as const;
    const { n2 } = simulate(PEER, { ...planOf(6000), faults: [kill] });
    expect(resultsIn(n2)).toEqual(['journal: start;', 'journal: start;']);
  });

  const onFirst = { id: 'f1', targets: ['n1'], atMs: 2000, untilMs: 4000 } as const;
  const failing = (calls: string) => ({ ...syscallError.parse(calls), ...onFirst, type: 'syscall-error' }) as const;
  const fullDisk = { ...onFirst, type: 'disk-full' } as const;
  const calling = (reaction: string, ...faults: Plan['faults']) =>
    simulate(['calls', PEER_ADDRESS, reaction], { ...planOf(6000), faults });

  it.each([
    ['sendto', 'sendto: no buffer space available'],
    ['sendto=EPERM,50%', 'sendto: operation not permitted'],
    ['connect', 'connect: network is unreachable'],
    ['accept', 'accept4: too many open files'],
    ['recv', 'read: connection reset by peer'],
    ['send', 'write: broken pipe'],
    ['open', 'open new: no space left on device'],
    ['write', 'write new: input/output error'],
    ['fsync', 'sync new: input/output error'],
    ['rename', 'rename new state: no space left on device'],
  ])('gets an error from %s, and passes if it backs off', (calls, error) => {
    const { n1, noCrash, effect } = calling('backs-off', failing(calls));
    const errors = new Set(resultsIn(n1).filter((result) => result.startsWith('error')));
    expect([...errors]).toEqual([expect.stringContaining(error)]);
    expect([noCrash.verdict, effect.verdict]).toEqual(['valid', 'valid']);
  });

  it('does not notice an aborted connection, but its peer does', () => {
    const { n1, n2 } = calling('backs-off', failing('accept=ECONNABORTED'));
    expect(n1).not.toContain('error');
    expect(n2).toContain('connection reset by peer');
  });

  it.each(['accept', 'sendto', 'open'])('violates no-crash with a busy loop on %s', (call) => {
    const { noCrash } = calling('spins', failing(call));
    expect(noCrash.verdict).toBe('invalid');
    expect(JSON.stringify(noCrash.witness)).toContain(`busy loop: ${call}`);
  });

  it('may exit on a disk error and is then restarted, but may not panic, or exit on a network error', () => {
    for (const fault of [fullDisk, failing('fsync')]) {
      expect(calling('exits', fault).noCrash).toMatchObject({ verdict: 'valid', judged: 3 });
      expect(calling('panics', fault).noCrash.verdict).toBe('invalid');
    }
    expect(calling('exits', failing('accept')).noCrash.verdict).toBe('invalid');
  });

  it('has no route to a member that is down, also after the window of reject routes', () => {
    const routes = { ...onFirst, type: 'reject-routes' } as const;
    const { n1 } = calling('backs-off', routes, { id: 'f2', type: 'kill', atMs: 4500, untilMs: 5500, ...onPeer });
    for (const call of ['sendto', 'connect']) expect(n1).toContain(`${call}: no route to host`);
    expect(calling('backs-off', routes).effect.verdict).toBe('unknown');
  });

  it('may lose what it has not synced in a host failure, and only then', () => {
    const outcomes = (type: 'kill' | 'host-failure', atMs: number) => {
      const faults = [{ ...onPeer, ...onFirst, type, atMs, untilMs: atMs + 100 }];
      const logs = [...'abcdef'].map((seed) => simulate(['durability'], { ...planOf(atMs + 2000, seed), faults }).n1);
      return new Set(logs.flatMap(resultsIn));
    };
    const intact = ['done: yes', 'synced: true true', 'unsynced-data: true true', 'unsynced-name: true true'];
    const losses = ['unsynced-data: true false', 'unsynced-name: false false'];
    expect(outcomes('host-failure', 2000)).toEqual(new Set([...intact, ...losses]));
    expect(outcomes('kill', 2000)).toEqual(new Set(intact));
    expect(outcomes('host-failure', 32_000)).toEqual(new Set(intact));
  });

  it.each([
    [5000, '[10.0.0.2]'],
    [8000, '[]'],
  ])('resolves a name that is %i ms late to %s', (delayMs, addresses) => {
    const late = { ...onFirst, type: 'discovery', mode: 'late', delayMs, atMs: 0, untilMs: 25_000 } as const;
    const { n1 } = simulate(['names', 'n2'], { ...planOf(25_000), faults: [late] });
    expect(resultsIn(n1)).toContain(`lookup of n2: ${addresses} false`);
  });

  it('gets all addresses of a name that has too many for a datagram', () => {
    const members = Array.from({ length: 80 }, (_, index) => ({
      name: `n${index + 1}`,
      startAtMs: index < 2 ? 0 : 1e6,
    }));
    const { n1 } = simulate(['names', 'members'], { ...planOf(2000), members });
    expect(n1.match(/10\.0\.0\.\d+/g)).toHaveLength(80);
  });

  it('resolves the names of members, and no others', () => {
    const { n1 } = simulate(['names', 'localhost', 'n1', 'n2', 'members', 'n3', 'other.test'], planOf(5000));
    expect(resultsIn(n1)).toEqual([
      'hostname: n1',
      'lookup of localhost: [127.0.0.1] false',
      'lookup of n1: [10.0.0.1] false',
      'lookup of n2: [10.0.0.2] false',
      'lookup of members: [10.0.0.1 10.0.0.2] false',
      'lookup of n3: [] true',
      'lookup of other.test: [] true',
      'done: yes',
    ]);
  });

  it('has the same history and log in two runs of one seed, and others with another seed', () => {
    const faults = { loss: '0.05', delay: '5ms,2ms', pause: 'n2', kill: 'n2' } as const;
    const hashes = Array.from({ length: seedCount(5) }, (_, index) => `seed-${index}`).map((seed) => {
      const [first, second] = [1, 2].map(() => simulate(['client', PEER_ADDRESS], planOf(20_000, seed, faults)));
      expect(first?.n1).toContain('result remote');
      expect(second?.hash).toBe(first?.hash);
      return first?.hash;
    });
    expect(new Set(hashes).size).toBe(hashes.length);
  });

  it('is refused only if it gives up for lack of a child process', () => {
    const run = (outcome: string) => simulate(['spawn', outcome], planOf(15_000));
    expect(() => run('gives-up')).toThrow(/^package main tried to run helper, .*panic: no helper.*; avoid the call/);
    const carriedOn = run('carries-on');
    expect(carriedOn.n1).toContain('the simulator cannot start child processes');
    expect(carriedOn.noCrash.verdict).toBe('valid');
    expect(run('crashes-later').noCrash.verdict).toBe('invalid');
  });
});
