/** Faults of single TCP connections as plain sockets see them, in a user namespace if possible. */
import { readFileSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { swim } from '../../../impl/swim/swim.ts';
import { whyNoTcpFaults } from '../../../nemesis/linux/tcp-probe.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import type { TcpFault, TcpMode } from '../../../nemesis/tcp-fault.ts';
import { GuardianClient } from '../../host/guardian-client.ts';
import { NamespaceHolder } from '../netns/namespace-holder.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';
import { addressOf } from '../netns/star-topology.ts';
import { bundleProgram, planOf, until } from './context.testkit.ts';
import { TcpFaults } from './tcp-faults.ts';

const rootless = (await netnsSkipReason('rootless')) === undefined;
/** Nothing listens at n3 and n4, and the client is no member. */
const [N1, N2, N3, CLIENT] = [0, 1, 2, 4];

let script = '';
beforeAll(async () => {
  script = await bundleProgram('tcp-peer.mjs', readFileSync(new URL('tcp-peer.testkit.ts', import.meta.url), 'utf8'));
});
afterAll(() => rmSync(script, { force: true }));

function faultOf(mode: TcpMode, fields: Partial<TcpFault> = {}): TcpFault {
  return { type: 'tcp-fault', id: mode, mode, links: 'all', atMs: 0, untilMs: 1, ...fields };
}

async function openHosts() {
  const guard = new GuardianClient();
  const holder = await NamespaceHolder.create({ count: 5, rootless, guard });
  const events: string[] = [];
  const hosts = new Map([N1, N2, CLIENT].map((at) => [at, holder.memberShell(at).start([process.execPath, script])]));
  for (const host of hosts.values()) host.onLine((line) => events.push(line));
  onTestFinished(async () => {
    await Promise.all([...hosts.values()].map((host) => host.stop()));
    await holder.end();
    await guard.end();
  });
  await until(() => events.length === hosts.size, 'all hosts listen');
  const plan = planOf(4, 'probe', swim);
  const tcp = new TcpFaults(plan, new Map(plan.members.map(({ name }, index) => [name, [addressOf(index)]])));
  for (const [index, { name }] of plan.members.entries()) await tcp.open(name, { shell: holder.memberShell(index) });
  const sees = (...lines: string[]) => until(() => lines.every((line) => events.includes(line)), lines.join());
  const send = (line: string, from = N1) => hosts.get(from)?.write(line);
  const dial = (name: string, from = N1, to = N2) => send(`${name} ${name} ${addressOf(to)}`, from);
  const echoes = (name: string, from = N1, to = N2) => {
    dial(name, from, to);
    return sees(`${name} got ${name}`);
  };
  const drops = (count: number) =>
    until(async () => ((await tcp.connections())?.at(-1)?.droppedPackets ?? 0) >= count, 'packets were dropped');
  return { holder, tcp, events, sees, send, dial, echoes, drops };
}

describe.skipIf(!rootless && (await netnsSkipReason('root')) !== undefined)('a TCP fault', () => {
  it('finds the only connection between members, resets both ends, and spares clients', async () => {
    const { holder, tcp, sees, send, echoes } = await openHosts();
    expect(await whyNoTcpFaults((text) => holder.shell().run(['unshare', '--net', 'sh'], text))).toBeUndefined();
    await Promise.all([echoes('a'), echoes('in', CLIENT, N1), echoes('out', N2, CLIENT)]);
    await tcp.apply([faultOf('reset'), faultOf('reset', { id: 'second' })]);
    send('in more', CLIENT);
    send('out more', N2);
    await sees('a failed', 'server lost a', 'in got more', 'out got more');
    await Promise.all([echoes('in2', CLIENT, N1), echoes('out2', N2, CLIENT)]);
    expect(await tcp.connections()).toMatchObject([
      { fault: 'reset', from: 'n1', to: 'n2', port: 7000, isReset: true, droppedPackets: 0 },
    ]);
  });

  it('silences a connection until the heal, while a new one works', async () => {
    const { tcp, events, sees, send, echoes, drops } = await openHosts();
    await echoes('a');
    await tcp.apply([faultOf('silence')]);
    expect((await tcp.effects()).silence?.[0]).toBe(1);
    send('a late');
    await Promise.all([drops(2), echoes('b')]);
    expect(events).not.toContain('server got late');
    await tcp.apply([]);
    await sees('a got late');
    expect(await tcp.effects()).toEqual({ silence: [1, 1] });
  });

  it('keeps a permanent silence, which later faults and a new connection on the same ports pass over', async () => {
    const { tcp, events, sees, send, drops } = await openHosts();
    send(`a first ${addressOf(N2)} 7100`);
    await sees('a got first');
    await tcp.apply([faultOf('silence', { isPermanent: true })]);
    await tcp.apply([faultOf('reset')]);
    await tcp.apply([]);
    send('a never');
    await drops(2);
    send(`a again ${addressOf(N2)} 7100`);
    await sees('a got again');
    expect(events).not.toContain('server got never');
    expect(await tcp.effects()).toEqual({ silence: [1, 1] });
  });

  it.each([
    ['handshake', N1, N2],
    ['handshake', N2, N1],
    ['syn', N1, N2],
    ['syn', N2, N1],
  ] as const)('stalls the %s of the redial by host %i, but not its retry', async (mode, from, to) => {
    const { tcp, events, sees, dial, echoes, drops } = await openHosts();
    await echoes('a');
    await tcp.apply([faultOf(mode)]);
    await sees('a failed');
    events.length = 0;
    dial('b', from, to);
    await drops(1);
    if (mode === 'handshake') await sees('accepted', 'b connected');
    await echoes('c', from, to);
    expect(events).not.toContain('server got b');
    expect(events.includes('b connected')).toBe(mode === 'handshake');
    await tcp.apply([]);
    await sees('b got b');
    expect((await tcp.connections())?.[1]).toMatchObject({ from: `n${from + 1}`, to: `n${to + 1}`, port: 7000 });
    expect(await tcp.effects()).toEqual({ [mode]: [2, 2] });
  });

  it.each(['reset', 'silence'] as const)(
    'applies a %s to the next accepted connection if none is open',
    async (mode) => {
      const { tcp, events, sees, dial, echoes, drops } = await openHosts();
      await tcp.apply([faultOf(mode), faultOf(mode, { id: 'second' })]);
      dial('refused', N1, N3);
      await sees('refused failed');
      dial('a');
      await Promise.all([sees('server got a'), mode === 'reset' ? sees('a failed', 'server lost a') : drops(1)]);
      await echoes('b');
      expect(events).not.toContain('a got a');
      expect(Object.values(await tcp.effects())).toEqual([[1, 1]]);
    },
  );

  it.each([
    [N1, N2],
    [N2, N1],
  ])('resets both ends of each redial by host %i, after 1 to 8 segments', async (from, to) => {
    const { tcp, events, sees, send, dial, echoes } = await openHosts();
    await echoes('a');
    await tcp.apply([faultOf('flap')]);
    const lengths: number[] = [];
    for (const name of 'bcdefghi') {
      const count = (line: string): number => events.filter((event) => event === line).length;
      dial(name, from, to);
      for (let sent = 1; sent <= 5; sent++) {
        await until(() => count(`${name} got ${name}`) === sent || count(`${name} failed`) > 0, 'an echo or a reset');
        if (count(`${name} failed`) === 0) send(`${name} ${name}`, from);
      }
      await sees(`${name} failed`, `server lost ${name}`);
      lengths.push(count(`server got ${name}`) + count(`${name} got ${name}`));
    }
    expect(lengths.sort()).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
    await tcp.apply([]);
    await echoes('z', from, to);
    expect(await tcp.effects()).toEqual({ flap: [9, 9] });
  });

  it('ends the outage of a reset with the redial, and not that of a silenced connection that is still open', async () => {
    const { tcp, sees, send, echoes, drops } = await openHosts();
    // Any fault that ends has the sockets listed.
    const listSockets = async (active: TcpFault): Promise<number> => {
      await tcp.apply([active, faultOf('reset', { id: 'other', links: [] })]);
      await tcp.apply([active]);
      return performance.now() * 1e6;
    };
    await echoes('a');
    const beforeRedial = await listSockets(faultOf('reset'));
    await Promise.all([sees('a failed'), echoes('b')]);
    const afterRedial = await listSockets(faultOf('reset'));
    await listSockets(faultOf('silence'));
    send('b late');
    await Promise.all([drops(1), echoes('c')]);
    await tcp.apply([]);
    const [reset, silence] = (await tcp.connections()) ?? [];
    expect(reset?.until).toBeGreaterThan(beforeRedial);
    expect(reset?.until).toBeLessThan(afterRedial);
    expect(silence).toMatchObject({ fault: 'silence', until: undefined, isFullMesh: false });
  });

  it('keeps to its links and its window', async () => {
    const { tcp, echoes } = await openHosts();
    await tcp.apply([faultOf('handshake', { isPermanent: true })]);
    await tcp.apply([]);
    await echoes('a');
    await tcp.apply([faultOf('syn', { links: linksBetween(['n3'], ['n1', 'n2']) })]);
    await echoes('b');
    expect(await tcp.effects()).toEqual({});
  });
});
