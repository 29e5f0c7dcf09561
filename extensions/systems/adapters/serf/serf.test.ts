import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { decodeMultiStream, encode } from '@msgpack/msgpack';
import { afterEach, describe, expect, it } from 'vitest';
import { settingsOf } from '../../../../impl/protocol.ts';
import { effect } from '../shared/scripted-run.testkit.ts';
import { readMembers, serf, serfBounds } from './serf.ts';
import { SerfRpc } from './serf-rpc.ts';

const MEMBERS = {
  Members: [
    { Name: 'n1', Status: 'alive', Tags: {} },
    { Name: 'n2', Status: 'failed' },
    { Name: 'n3', Status: 'leaving' },
    { Name: 'n4', Status: 'left' },
  ],
};

describe("Serf's RPC client", () => {
  const servers: Server[] = [];
  const sockets: Socket[] = [];
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
    for (const server of servers.splice(0)) server.close();
  });

  /** Starts a fake agent that sends the result of `respond` a few bytes at a time, and records the commands. */
  async function agent(respond: (command: string, sequence: number) => readonly unknown[]) {
    const commands: string[] = [];
    const server = createServer((socket) => {
      sockets.push(socket.setNoDelay(true));
      socket.on('error', () => undefined);
      void (async () => {
        for await (const item of decodeMultiStream(socket)) {
          const { Command: command, Seq: sequence } = item as { Command?: string; Seq: number };
          if (command === undefined) continue;
          commands.push(command);
          const bytes = Buffer.concat(respond(command, sequence).map((part) => encode(part)));
          for (let at = 0; at < bytes.length; at += 20) socket.write(bytes.subarray(at, at + 20));
        }
      })().catch(() => undefined);
    }).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    return { rpc: new SerfRpc('127.0.0.1', port), port, commands };
  }

  it('performs one handshake and reuses the connection for member lists', async () => {
    const { rpc, commands } = await agent((command, Seq) => [
      { Seq, Error: '' },
      ...(command === 'members' ? [MEMBERS] : []),
    ]);
    const first = readMembers(await rpc.call('members', true));
    expect(first).toEqual({ n1: 'alive', n2: 'dead', n3: 'left', n4: 'left' });
    expect(readMembers(await rpc.call('members', true))).toEqual(first);
    expect(commands).toEqual(['handshake', 'members', 'members']);
    rpc.close();
  });

  it('distinguishes agents that share an address', async () => {
    const Members = ['host-a', 'host-b'].map((Name) => ({
      Name,
      Status: 'alive',
      Addr: new Uint8Array([127, 0, 0, 1]),
    }));
    const ports = await Promise.all(
      ['host-a', 'host-b'].map(async (name) => {
        const { port } = await agent((command, Seq) => [
          { Seq, Error: '' },
          ...(command === 'members' ? [{ Members }] : command === 'stats' ? [{ agent: { name } }] : []),
        ]);
        return port;
      }),
    );
    const members = ports.map((port, index) => ({ name: `serf-${index}`, place: index, address: '127.0.0.1', port }));
    const settings = settingsOf(serf.settings, 'default');
    const clients = members.map((member) =>
      serf.connect({ ...member, settings, isBack: true, others: members.filter((other) => other !== member) }),
    );
    for (const client of clients) await client.view();
    expect((await clients[0]?.view())?.members).toEqual({ 'serf-0': 'alive', 'serf-1': 'alive' });
    for (const client of clients) client.close();
  });

  it('rejects on an error, a garbled response or a close while waiting, and then reconnects', async () => {
    let state = 'refusing';
    const { rpc, commands } = await agent((command, Seq) => {
      if (command === 'handshake') return [{ Seq, Error: '' }];
      if (state === 'refusing') return [{ Seq, Error: 'not now' }];
      if (state === 'garbling') return [17];
      return state === 'silent' ? [] : [{ Seq, Error: '' }, MEMBERS];
    });
    await expect(rpc.call('members', true)).rejects.toThrowErrorMatchingInlineSnapshot(
      `[Error: serf refused members: not now]`,
    );
    state = 'garbling';
    await expect(rpc.call('members', true)).rejects.toThrowErrorMatchingInlineSnapshot(
      `[Error: cannot parse serf's response to members]`,
    );
    state = 'silent';
    const waiting = expect(rpc.call('members', true)).rejects.toThrow();
    while (commands.length < 6) await new Promise((resolve) => setTimeout(resolve, 5));
    rpc.close();
    await waiting;
    state = 'well';
    expect(await rpc.call('members', true)).toEqual(MEMBERS);
    rpc.close();
  });

  it('rejects a response without a valid member list', () => {
    expect(() => readMembers(undefined)).toThrowErrorMatchingInlineSnapshot(`[Error: serf returned no member list]`);
    expect(() => readMembers({ Members: [{ Name: 'n1', Status: 'dancing' }] })).toThrowErrorMatchingInlineSnapshot(
      `[Error: serf lists n1 as dancing]`,
    );
  });
});

it('a restarted member gets no seeds if seedsAtReturn is off', () => {
  const seedsOf = (isBack: boolean, seedsAtReturn: boolean): unknown => {
    const settings = { ...settingsOf(serf.settings, 'default'), seedsAtReturn };
    const others = [{ name: 'n2', address: '198.18.1.2' }];
    const { files = {} } = serf.command({ name: 'n1', place: 0, address: '198.18.1.1', others, settings, isBack });
    return JSON.parse(files['serf.json'] ?? '').retry_join;
  };
  expect([seedsOf(true, true), seedsOf(false, false)]).toEqual([['198.18.1.2'], ['198.18.1.2']]);
  expect(seedsOf(true, false)).toEqual([]);
});

describe("Serf's time bounds", () => {
  const conditions = {
    n: 6,
    byzantine: [],
    livesLost: [],
    kinds: ['kill'],
    effects: [],
    timerDrift: 0,
    wallErrorMs: 0,
    nameBytes: 2,
    linkLatencyMs: 2,
    schedulingMs: 50,
    load: new Map(),
  };

  it('fit into a kill in a run of default duration, and are widened only by lost and late messages', () => {
    const settings = settingsOf(serf.settings, 'default');
    const { detectionMs = 0 } = serfBounds(settings, conditions);
    // A kill lasts for 60% of the load phase.
    expect(detectionMs).toBeLessThan(0.6 * serf.usualTimeMs - 1500);
    // Two probe passes over the peers, plus the maximum suspicion timeout.
    expect(detectionMs).toBeGreaterThan(10_000 + 24_000);
    const addedMs = (fields: object): number =>
      (serfBounds(settings, { ...conditions, effects: [effect(fields)] }).detectionMs ?? 0) - detectionMs;
    expect([{ duplicateRate: 0.5 }, { wallErrorMs: 3_600_000 }].map(addedMs)).toEqual([0, 0]);
    // Two failed probes take 8 s each instead of 1 s.
    expect([{ lossRate: 1 }, { stallMs: 5000 }].map(addedMs)).toEqual([14_000, 14_000]);
    expect(addedMs({ lossRate: 0.01 })).toBeCloseTo(1400, -1);
  });

  it('allow for slow probes once most members are down', () => {
    const boundMs = (...places: number[]): number => {
      const absences = [{ places, atMs: 0, untilMs: 60_000, restarts: true }];
      return (
        serfBounds(settingsOf(serf.settings, 'default'), { ...conditions, absences, away: [places] }).detectionMs ?? 0
      );
    };
    expect(boundMs(0, 1, 2)).toBe(boundMs(0));
    expect(boundMs(0, 1, 2, 3) - boundMs(0)).toBe(8 * 7000);
  });
});
