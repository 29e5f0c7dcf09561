/** Hazards of real processes: port conflicts, crashes of members and of the controller, garbage datagrams. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { antiEntropy } from '../../../impl/anti-entropy/anti-entropy.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { split } from '../../../util/rng.ts';
import { rejectionOf } from '../../cli/wording.testkit.ts';
import { openLocal } from '../../subjects/protocols/open-local.testkit.ts';
import { createOpenLocal } from '../../subjects/protocols/open-protocols.ts';
import {
  bundleProgram,
  childrenOf,
  deafEvents,
  hearsayProcesses,
  planOf as kvPlan,
  until,
} from '../common/context.testkit.ts';
import { ClusterFixture } from '../conformance/cluster-fixture.testkit.ts';

const planOf = (n: number): Plan => kvPlan(n, 'kv', antiEntropy);

/**
 * Picks three free consecutive ports above the members' range and the ephemeral range, where no other program
 * allocates.
 */
async function pickBasePort(): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const base = 61_000 + 10 * Math.floor(Math.random() * 450);
    const free = await Promise.all([0, 1, 2].map((i) => isFree(base + i)));
    if (!free.includes(false)) return base;
  }
  throw new Error('no row of ports is free');
}

async function isFree(port: number): Promise<boolean> {
  const udp = createSocket('udp4');
  const tcp = createServer();
  try {
    const bound = once(udp, 'listening');
    udp.bind(port, '127.0.0.1');
    await bound;
    const listening = once(tcp, 'listening');
    tcp.listen(port, '127.0.0.1');
    await listening;
    return true;
  } catch {
    return false;
  } finally {
    udp.close();
    tcp.close();
  }
}

function isBound(socket: Socket): boolean {
  try {
    return socket.address().port > 0;
  } catch {
    return false;
  }
}

describe('local cluster', () => {
  let directory = '';
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'hearsay-test-'));
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  it('leaves no process and no file behind', async () => {
    const temporary = mkdtempSync(join(directory, 'tmp-'));
    const originalTmpdir = process.env.TMPDIR;
    process.env.TMPDIR = temporary;
    const fixture = await ClusterFixture.run(openLocal, {
      plan: planOf(3),
      script(fixture) {
        expect(readdirSync(temporary)).toHaveLength(1);
        fixture.startAll();
        fixture.sequence([
          // n1 is paused, and no member is told to stop.
          [() => fixture.ups.length === 3, (cluster) => cluster.pause('n1')],
          [() => true, (cluster) => cluster.finish()],
        ]);
      },
    });
    expect(fixture.ups).toHaveLength(3);
    expect(await childrenOf(process.pid)).toEqual([]);
    expect(readdirSync(temporary)).toEqual([]);
    if (originalTmpdir === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = originalTmpdir;
  });

  it('leaves no process behind when a callback throws, and rethrows the error', async () => {
    const running = ClusterFixture.run(openLocal, {
      plan: planOf(3),
      script(fixture) {
        fixture.startAll();
        fixture.at(200, () => {
          throw new Error('the director is wrong');
        });
      },
    });
    await expect(running).rejects.toThrow('the director is wrong');
    expect(await childrenOf(process.pid)).toEqual([]);
  });

  it('reports a member that crashes, and can restart it', async () => {
    const fixture = await ClusterFixture.run(openLocal, {
      plan: planOf(2),
      script(fixture) {
        fixture.startAll();
        fixture.sequence([
          [
            () => fixture.ups.length === 2,
            () => {
              void childrenOf(process.pid).then((children) => {
                const member = children.find(({ program }) => program === 'member');
                if (member !== undefined) process.kill(member.pid, 'SIGKILL');
              });
            },
          ],
          [() => fixture.downs.length === 1, () => fixture.start(0, fixture.downs[0]?.member ?? '', 1, 2, true)],
          [() => fixture.ups.length === 3, () => fixture.endAt(0)],
        ]);
      },
    });
    expect(fixture.downs[0]).toMatchObject({ life: 1, expected: false, reason: 'SIGKILL' });
    expect(fixture.ups.at(-1)).toMatchObject({ member: fixture.downs[0]?.member, life: 1, boot: 2 });
  });

  it('assigns consecutive ports from the base port, and names one that is in use', async () => {
    const basePort = await pickBasePort();
    const taken = createSocket('udp4');
    taken.bind(basePort + 1, '127.0.0.1');
    await once(taken, 'listening');
    try {
      const opening = Promise.resolve(
        createOpenLocal({ basePort })({ plan: planOf(3), events: deafEvents, directory }),
      );
      await expect(opening).rejects.toThrow(UnavailableError);
      const error = await rejectionOf(opening);
      expect(error.replaceAll(String(basePort + 1), '<port of n2>')).toMatchInlineSnapshot(
        `"UnavailableError: port <port of n2> for member n2 is in use; choose another base port, or omit it to use free ports"`,
      );
      expect(await childrenOf(process.pid)).toEqual([]);
    } finally {
      taken.close();
    }
  });

  it('does not blame a member for a port that was taken while it was down', async () => {
    const basePort = await pickBasePort();
    const thief = createSocket('udp4');
    const running = ClusterFixture.run(createOpenLocal({ basePort }), {
      plan: planOf(2),
      script(fixture) {
        fixture.startAll();
        fixture.sequence([
          [() => fixture.ups.length === 2, (cluster) => cluster.kill('n2')],
          [() => fixture.downs.length === 1, () => thief.bind(basePort + 1, '127.0.0.1')],
          [() => isBound(thief), () => fixture.start(0, 'n2', 1, 2, true)],
        ]);
      },
    });
    try {
      await expect(running).rejects.toThrow(UnavailableError);
      const error = await rejectionOf(running);
      expect(error.replaceAll(String(basePort + 1), '<port of n2>')).toMatchInlineSnapshot(
        `"UnavailableError: another process took port <port of n2> while member n2 was down; retry with fewer concurrent runs"`,
      );
      expect(await childrenOf(process.pid)).toEqual([]);
    } finally {
      thief.close();
    }
  });

  it('keeps responding, with unchanged views, under 10,000 garbage datagrams', async () => {
    const basePort = await pickBasePort();
    const attacker = createSocket('udp4');
    const random = split('garbage', 'datagrams');
    const noise = Uint8Array.from({ length: 65_536 }, () => random.int(256));
    let seen = (): number => 0;
    const flood = async (): Promise<void> => {
      for (let i = 0; i < 10_000 || (seen() <= 1000 && i < 200_000); i++) {
        const from = random.int(noise.length - 1500);
        const bytes = noise.slice(from, from + random.int(1500));
        // Half of them start with hearsay's frame header.
        if (i % 2 === 0) bytes.set([0x48, 0x53, 1].slice(0, bytes.length));
        attacker.send(bytes, basePort, '127.0.0.1');
        if (i % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
      }
    };
    const fixture = await ClusterFixture.run(createOpenLocal({ basePort }), {
      plan: planOf(2),
      script(fixture) {
        fixture.startAll();
        seen = () => fixture.dropped();
        let flooding = true;
        fixture.sequence([
          [
            () => fixture.ups.length === 2,
            (cluster) => cluster.invoke('n1', 1, 'kv', 'write', { key: 'k', value: 'v' }),
          ],
          [
            () => fixture.observed('n2', 'apply').length === 1,
            (cluster) => fixture.pollAll(cluster.now() / 1e6, 1, true),
          ],
          [
            () => fixture.digests(1, 'kv').length === 2,
            () => {
              void flood().then(() => {
                flooding = false;
              });
            },
          ],
          // On a busy machine the socket buffer overflows and those datagrams go uncounted, so the flood continues.
          [
            () => !flooding && fixture.dropped() > 1000,
            (cluster) => {
              cluster.invoke('n1', 2, 'kv', 'read', { key: 'k' });
              fixture.pollAll(cluster.now() / 1e6, 2, true);
            },
          ],
          [() => fixture.digests(2, 'kv').length === 2, () => fixture.endAt(0)],
        ]);
      },
    });
    attacker.close();
    expect(fixture.reply(2)?.outcome).toMatchObject({ type: 'ok', value: { value: 'v' } });
    expect(fixture.downs.every(({ expected }) => expected)).toBe(true);
    expect(fixture.digests(2, 'kv')).toEqual(fixture.digests(1, 'kv'));
    const dropped = new Map(fixture.trafficOf('n1').flatMap((line) => Object.entries(line.dropped)));
    // The datagrams that arrived were rejected as garbage.
    expect(fixture.dropped()).toBeGreaterThan(1000);
    expect([...dropped.keys()].sort()).toContain('foreign');
  });

  it("stores the members' logs and state in the run directory, if asked", async ({ onTestFinished }) => {
    process.env.HEARSAY_KEEP_STATE = '1';
    onTestFinished(() => void delete process.env.HEARSAY_KEEP_STATE);
    const runDir = join(directory, 'run');
    await ClusterFixture.run((options) => openLocal({ ...options, directory: runDir }), {
      plan: planOf(1),
      script(fixture) {
        fixture.startAll();
        fixture.at(200, (cluster) => cluster.invoke('n1', 1, 'kv', 'write', { key: 'k', value: 'v' }));
        fixture.endAt(500);
      },
    });
    expect(existsSync(join(runDir, 'members', 'n1.log'))).toBe(true);
    const [line] = readFileSync(join(runDir, 'state', 'n1.1.jsonl'), 'utf8').split('\n');
    const { batch, records, reports } = JSON.parse(line ?? '') as {
      batch: number;
      records: unknown[];
      reports: unknown[];
    };
    expect(batch).toBe(1);
    expect(records).toContainEqual(['kv', ['k', expect.any(String), 'v']]);
    expect(reports).toContainEqual(expect.objectContaining({ type: 'reply', id: 1 }));
  });

  it('leaves no process behind when the controller is killed, including paused members', async () => {
    const script = await bundleProgram('controller.mjs', CONTROLLER);
    try {
      const controller = execa(process.execPath, [script, JSON.stringify(planOf(4))], {
        stdin: 'ignore',
        stdout: 'pipe',
        stderr: 'ignore',
        reject: false,
      });
      await once(controller.stdout, 'data');
      const children = await childrenOf(controller.pid ?? 0);
      expect(children.map(({ program }) => program).sort()).toEqual([
        'guardian',
        'member',
        'member',
        'member',
        'member',
      ]);
      controller.kill('SIGKILL');
      await controller;
      const pids = new Set(children.map(({ pid }) => pid));
      await until(async () => !(await hearsayProcesses()).some(({ pid }) => pids.has(pid)), 'every process is gone');
    } finally {
      rmSync(script, { force: true });
    }
  });
});

/** A standalone controller that runs its plan forever, pauses two members, and then prints `paused`. */
const CONTROLLER = `
  import { openLocal } from '../../subjects/protocols/open-local.testkit.ts';
  import { deafEvents } from '../common/context.testkit.ts';
  const plan = JSON.parse(process.argv[2]);
  const cluster = await openLocal({ plan, events: deafEvents, directory: undefined });
  for (const { name } of plan.members) cluster.at(0, () => cluster.start(name, 1, 1, false));
  for (const name of ['n1', 'n2']) cluster.at(3e8, () => cluster.pause(name));
  cluster.at(5e8, () => console.log('paused'));
  await cluster.run();
`;
