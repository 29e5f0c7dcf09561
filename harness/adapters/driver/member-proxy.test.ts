import { describe, expect, it } from 'vitest';
import type { MemberClient, MemberView } from '../../../domain/model/system.ts';
import type { Data } from '../../../impl/protocol.ts';
import { until } from '../../clusters/common/context.testkit.ts';
import type { MemberReport } from '../../clusters/common/control.ts';
import { parseCounters } from '../../clusters/common/counter-table.ts';
import { type MemberTraffic, TrafficCounter } from '../../clusters/common/member-traffic.ts';
import { keyPrefixOf, MemberProxy } from './member-proxy.ts';
import { changesBetween, comparableView, nameProblem } from './member-views.ts';
import { ProbeKeys } from './probe-keys.ts';

describe('changes between two views', () => {
  it.each<readonly [string, MemberView, MemberView, readonly string[]]>([
    ['the first view is reported in full', {}, { n1: 'alive', n2: 'dead' }, ['n1 alive', 'n2 dead']],
    ['only changes are reported', { n1: 'alive', n2: 'alive' }, { n1: 'alive', n2: 'suspect' }, ['n2 suspect']],
    ['a member that is no longer listed is dead', { n1: 'alive', n2: 'suspect' }, {}, ['n1 dead', 'n2 dead']],
    ['unless it was dead or had left', { n1: 'dead', n2: 'left' }, {}, []],
  ])('%s', (_, before, after, expected) => {
    expect(changesBetween(before, after).map(({ subject, status }) => `${subject} ${status}`)).toEqual(expected);
  });

  it('the projection lists alive and suspect members in sorted order', () => {
    const view = { n3: 'alive', n1: 'alive', n2: 'dead', n4: 'suspect' } as const;
    expect(comparableView(view)).toEqual({ alive: ['n1', 'n3'], suspect: ['n4'] });
  });
});

describe('an unknown name in a view', () => {
  const problem = (view: MemberView) => nameProblem(view, ['n2', 'n1', 'n3']);

  it('is an error if the view does not list the member itself', () => {
    expect(problem({ 'node-2': 'alive' })).toMatchInlineSnapshot(
      `"the view of n2 contains node-2, which is not a member: the adapter's view() must use the names passed to connect() (n1, n2, n3)"`,
    );
  });

  it('is accepted alongside known members, even while some are still joining', () => {
    expect(problem({ n2: 'alive', seed: 'alive' })).toBeUndefined();
    // n3 has not been started yet.
    expect(problem({ n1: 'alive', n2: 'alive', seed: 'alive' })).toBeUndefined();
    expect(problem({ n1: 'alive', n2: 'alive', n3: 'alive', seed: 'alive' })).toBeUndefined();
    expect(problem({ n2: 'alive' })).toBeUndefined();
    expect(problem({ n1: 'alive' })).toBeUndefined();
  });
});

it.each(['attached', 'reused', 'single-run'] as const)(
  'the key prefix is valid in every Consul version: %s',
  (cluster) => {
    // The key format that Consul 1.21.5 quotes when it rejects a key.
    expect(`${keyPrefixOf('1a2b3c4d', cluster)}k1`).toMatch(/^[a-zA-Z0-9,_./\-?&=]+$/);
  },
);

it('parses nft counters into payload bytes, excluding headers', () => {
  const element = (address: string, protocol: string | number, packets: number, bytes: number) => ({
    elem: { val: { concat: [address, protocol] }, counter: { packets, bytes } },
  });
  // In an image, nft knows IP protocols only by number.
  const elem = [element('198.18.1.1', 17, 2, 256), element('198.18.1.2', 'tcp', 3, 156)];
  const nftables = [{ metainfo: { version: '1.0.6' } }, { set: { name: 'sent', elem } }, { set: { name: 'received' } }];
  expect(parseCounters(JSON.stringify({ nftables }))).toEqual([
    { set: 'sent', addresses: ['198.18.1.1'], protocol: 'udp', packets: 2, bytes: 200, wireBytes: 256 },
    { set: 'sent', addresses: ['198.18.1.2'], protocol: 'tcp', packets: 3, bytes: 0, wireBytes: 156 },
  ]);
});

it('an interval with only short TCP packets yields no negative bytes, and takes none from later intervals', async () => {
  // TCP resets from a closed port have no timestamp option, so they are shorter than other empty segments.
  const totals = [
    { packets: 10, bytes: 1000 },
    { packets: 21, bytes: 1440 },
    { packets: 121, bytes: 5440 },
    { packets: 122, bytes: 5992 },
  ];
  const shell = {
    run: async () => '',
    start() {
      let response: (line: string) => void = () => undefined;
      return {
        ended: new Promise(() => undefined),
        onLine: (callback: typeof response) => {
          response = callback;
        },
        write() {
          const elem = [{ elem: { val: { concat: ['198.18.1.1', 'tcp'] }, counter: totals.shift() } }];
          response(JSON.stringify({ nftables: [{ set: { name: 'received', elem } }] }));
        },
      };
    },
  } as unknown as ConstructorParameters<typeof TrafficCounter>[0];
  const counter = new TrafficCounter(shell, 'hub', '198.18.0.1');
  expect((await counter.take())?.trafficOf('198.18.1.1').received).toEqual({ tcp: [10, 480] });
  expect((await counter.take())?.trafficOf('198.18.1.1').received).toEqual({ tcp: [11, 0] });
  expect((await counter.take())?.trafficOf('198.18.1.1').received).toEqual({ tcp: [100, 0] });
  expect((await counter.take())?.trafficOf('198.18.1.1').received).toEqual({ tcp: [1, 500] });
});

/**
 * A client whose view the test controls. While `current` is undefined, `view()` hangs until the connection is closed.
 */
class FakeClient implements MemberClient {
  current: MemberView | undefined = { n1: 'alive', n2: 'alive' };
  left = 0;
  #hangUp: (() => void) | undefined;

  get hasPendingRead(): boolean {
    return this.#hangUp !== undefined;
  }

  view(): Promise<MemberView> {
    if (this.current !== undefined) return Promise.resolve(this.current);
    return new Promise((_, reject) => {
      this.#hangUp = () => reject(new Error('closed'));
    });
  }

  async leave(): Promise<void> {
    this.left++;
    throw new Error('it is gone already');
  }

  close(): void {
    this.#hangUp?.();
    this.#hangUp = undefined;
  }
}

describe('MemberProxy', () => {
  const setUp = (firstNumber = 0) => {
    const client = new FakeClient();
    const reports: MemberReport[] = [];
    const adapterProblems: string[] = [];
    const readiness: boolean[] = [];
    const report = (line: MemberReport) =>
      void (line.type === 'readiness' ? readiness.push(line.isReady) : reports.push(line));
    const proxy = new MemberProxy({
      member: 'n1',
      address: '198.18.1.1',
      life: 0,
      channel: 'serf',
      client,
      report,
      onView: () => undefined,
      onAdapterProblem: ({ what, hint }) => void adapterProblems.push(`${what}; ${hint}`),
      written: { keys: new Set(), hasNumbers: false, firstNumber },
      keyPrefix: '',
      probeKeys: new ProbeKeys(''),
    });
    const start = () => proxy.handleCommand({ type: 'start', originNs: '0', originWallMs: 0, seeds: [] });
    return { client, reports, readiness, adapterProblems, proxy, start };
  };
  const reported = (reports: readonly MemberReport[]) =>
    reports.map((report) => {
      if (report.type !== 'observe' || report.observation.kind !== 'status') return report.type;
      return `${report.observation.subject} ${report.observation.status}`;
    });

  it("is ready with a live peer, unless it is still joining or the adapter's probe fails", async () => {
    const { client, readiness, proxy, start } = setUp();
    client.current = { n1: 'alive' };
    await until(() => proxy.view !== undefined && proxy.view.n2 === undefined, 'it is alone');
    start();
    client.current = { n1: 'alive', n2: 'alive' };
    await until(() => readiness.length === 2, 'it is ready');
    proxy.isJoining = true;
    await until(() => readiness.length === 3, 'it is joining');
    proxy.isJoining = false;
    await until(() => readiness.length === 4, 'it has joined');
    Object.assign(client, { isReady: false });
    await until(() => readiness.length === 5, 'the probe fails');
    proxy.handleCommand({ type: 'stop' });
    expect(readiness).toEqual([false, true, false, true, false]);
  });

  it('reports the details of a returned observation, and names a misspelt one', async () => {
    const { client, reports, readiness, adapterProblems, proxy, start } = setUp();
    const observation = { members: { n2: 'dead' }, incarnations: { n2: 7 }, roles: ['leader'], isReady: true };
    Object.assign(client, { current: observation });
    await until(() => proxy.view?.n2 === 'dead', 'it is read');
    start();
    expect(readiness).toEqual([true]);
    expect(reports.slice(1)).toMatchObject([
      { observation: { incarnation: 7 } },
      { observation: { roles: ['leader'] } },
    ]);
    Object.assign(client, { current: { members: {}, ready: true } });
    await until(() => adapterProblems.length > 0, 'it is refused');
    proxy.handleCommand({ type: 'stop' });
    expect(adapterProblems[0]).toMatch(/\bready\b.*isReady/);
  });

  it('is no longer ready once it has stopped responding', async () => {
    const { client, readiness, proxy, start } = setUp();
    await until(() => proxy.view !== undefined, 'a view was read');
    start();
    client.view = () => Promise.reject(new Error('connection refused'));
    await until(() => readiness.length === 2, 'the probe fails');
    proxy.handleCommand({ type: 'stop' });
    expect(readiness).toEqual([true, false]);
  });

  it('reports nothing before the start, then the full view, then changes, but never the member itself', async () => {
    const { client, reports, proxy, start } = setUp();
    await until(() => proxy.view !== undefined, 'a view was read');
    expect(reports).toEqual([]);
    start();
    expect(reported(reports)).toEqual(['up', 'n2 alive']);
    client.current = { n1: 'left', n2: 'dead' };
    await until(() => reports.length === 3, 'the change was told');
    expect(reported(reports)).toEqual(['up', 'n2 alive', 'n2 dead']);
    proxy.handleCommand({ type: 'stop' });
  });

  it('reports a failed leave only if the member still responds', async () => {
    const [running, exited] = [setUp(), setUp()];
    exited.client.current = undefined;
    for (const { proxy, start } of [exited, running]) {
      start();
      proxy.handleCommand({ type: 'leave' });
    }
    const refusalsOf = ({ reports }: typeof running) =>
      reports.flatMap((report) => (report.type === 'observe' && report.observation.kind === 'refusal' ? [report] : []));
    await until(() => refusalsOf(running).length > 0, 'the refusal was reported');
    expect(refusalsOf(running)).toMatchObject([{ observation: { action: 'leave', error: 'it is gone already' } }]);
    expect(refusalsOf(exited)).toEqual([]);
    for (const { proxy } of [exited, running]) proxy.handleCommand({ type: 'stop' });
  });

  it('rejects a view with an unknown status', async () => {
    const { client, proxy } = setUp();
    client.current = { n1: 'alive', n2: 'upright' as 'alive' };
    await until(() => proxy.problem.includes('n2 is listed as upright'), 'the word was refused');
    proxy.handleCommand({ type: 'stop' });
  });

  it("reports the member's traffic since the start or the previous report", () => {
    const { reports, proxy, start } = setUp();
    const trafficOf = (address: string): MemberTraffic =>
      address === '198.18.1.1' ? { sent: { udp: [3, 300] }, received: { tcp: [1, 40] } } : { sent: {}, received: {} };
    proxy.reportTraffic(trafficOf, { lateMs: 0 });
    expect(reports).toEqual([]);
    start();
    proxy.reportTraffic(trafficOf, { lateMs: 40 });
    proxy.reportTraffic(trafficOf, { lateMs: 0 });
    const lines = reports.flatMap((report) => (report.type === 'traffic' ? [report.line] : []));
    expect(lines).toMatchObject([
      { member: 'n1', life: 0, sent: { 'serf.udp': [3, 300] }, received: { 'serf.tcp': [1, 40] }, lateMs: 40 },
      { member: 'n1', since: lines[0]?.time, lateMs: 0 },
    ]);
    proxy.handleCommand({ type: 'stop' });
  });

  it('reports the traffic of a member that is still starting, over the interval in which it was counted', () => {
    const { reports, proxy, start } = setUp();
    const trafficOf = (): MemberTraffic => ({ sent: { tcp: [30, 40_000] }, received: {} });
    proxy.reportTraffic(trafficOf, { lateMs: 40 }, { since: 5e9, time: 6e9 });
    start();
    proxy.reportTraffic(trafficOf, { lateMs: 40 }, { since: 6e9, time: 7e9 });
    const lines = reports.flatMap((report) => (report.type === 'traffic' ? [report.line] : []));
    expect(lines.map(({ since, time, sent, lateMs }) => [since, time, sent['serf.tcp'], lateMs])).toEqual([
      [5e9, 6e9, [30, 40_000], undefined],
      [6e9, 7e9, [30, 40_000], 40],
    ]);
    proxy.handleCommand({ type: 'stop' });
  });

  it.each([
    ['read', undefined, "{ type: 'ok', value: { value } }"],
    ['read', { type: 'ok', value: 'x' }, '{"type":"ok","value":"x"}'],
    ['write', 'done', '"done"'],
    ['read', { type: 'ok', value: {} }, undefined],
    ['write', { type: 'fail', error: 'full' }, undefined],
  ])("validates the adapter's result for %s: %j", async (f, response, expected) => {
    const { client, reports, adapterProblems, proxy, start } = setUp();
    Object.assign(client, { operate: async () => response });
    start();
    proxy.handleCommand({ type: 'operation', channel: 'redis', id: 1, f, value: { key: 'a' } });
    await until(() => reports.some(({ type }) => type === 'reply'), 'it was answered');
    // A missing value is normalized to null: the key does not exist.
    const isEmpty = JSON.stringify(response) === '{"type":"ok","value":{}}';
    if (isEmpty) expect(reports.at(-1)).toMatchObject({ outcome: { value: { value: null } } });
    expect(adapterProblems).toEqual(expected === undefined ? [] : [expect.stringContaining(expected)]);
    if (expected !== undefined) expect(adapterProblems).toMatchSnapshot();
    proxy.handleCommand({ type: 'stop' });
  });

  it('forwards client operations, reports data owners, and reads all keys again at the end', async () => {
    const { client, reports, proxy, start } = setUp();
    const stored = new Map<string, Data>();
    Object.assign(client, {
      owners: { left: 'n1' },
      operate: async (f: string, { key, value = null }: { key: string; value?: Data }) => {
        if (value === 'lost') throw new Error('the connection broke');
        if (f === 'write') stored.set(key, value);
        return f === 'read' ? { type: 'ok', value: { value: stored.get(key) ?? null } } : { type: 'ok' };
      },
    });
    start();
    const write = { type: 'operation', channel: 'redis', f: 'write' } as const;
    proxy.handleCommand({ ...write, id: 1, value: { key: 'a', value: 'x' } });
    proxy.handleCommand({ ...write, id: 2, value: { key: 'b', value: 'lost' } });
    await until(() => reports.filter(({ type }) => type === 'reply').length === 2, 'both were answered');
    expect(reports).toContainEqual(expect.objectContaining({ id: 1, outcome: { type: 'ok' } }));
    expect(reports).toContainEqual(
      expect.objectContaining({ id: 2, outcome: { type: 'info', error: 'the connection broke' } }),
    );
    proxy.handleCommand({ type: 'poll', round: 1, full: true });
    await until(() => reports.some(({ type }) => type === 'view'), 'the view was told');
    expect(reports.find(({ type }) => type === 'view')).toMatchObject({ view: { values: { a: 'x', b: null } } });
    const owner = { kind: 'owner', part: 'left', owner: 'n1' };
    expect(reports.filter((report) => report.type === 'observe' && report.observation.kind === 'owner')).toEqual([
      expect.objectContaining({ observation: owner }),
    ]);
    proxy.handleCommand({ type: 'stop' });
  });

  it.each([
    ['keeps the numbers of earlier runs in the same cluster apart', 1000, [7]],
    ['leaves out no number of a cluster that had no other run', 0, [-1, 7, 7, 999]],
  ])('%s', async (_, firstNumber, reported) => {
    const { client, reports, proxy, start } = setUp(firstNumber);
    const numbers = [-1, 7, 999];
    Object.assign(client, {
      numbers: async () => numbers,
      operate: async (_: string, value: number) => {
        numbers.push(value);
        return { type: 'ok' };
      },
    });
    start();
    proxy.handleCommand({ type: 'operation', id: 1, channel: 'pekko', f: 'add', value: 7 });
    await until(() => numbers.length === 4, 'it was added');
    proxy.handleCommand({ type: 'poll', round: 1, full: true });
    await until(() => reports.some(({ type }) => type === 'view'), 'the view was told');
    expect(numbers).toEqual([-1, 7, 999, firstNumber + 7]);
    expect(reports.find(({ type }) => type === 'view')).toMatchObject({ view: { values: reported } });
    proxy.handleCommand({ type: 'stop' });
  });

  it("reports the member's roles whenever they change", async () => {
    const { client, reports, proxy, start } = setUp();
    const reported = () =>
      reports.flatMap((report) =>
        report.type === 'observe' && report.observation.kind === 'roles' ? [report.observation.roles] : [],
      );
    Object.assign(client, { roles: ['server', 'leader'] });
    start();
    await until(() => reported().length === 1, 'the roles were told');
    Object.assign(client, { roles: ['server'] });
    await until(() => reported().length === 2, 'the change was told');
    expect(reported()).toEqual([['leader', 'server'], ['server']]);
    proxy.handleCommand({ type: 'stop' });
  });

  it('reports availability on each change, and once a second with the number of responses', async () => {
    const { client, reports, proxy, start } = setUp();
    const reported = () =>
      reports.flatMap((report) =>
        report.type === 'observe' && report.observation.kind === 'serves' ? [report.observation] : [],
      );
    start();
    proxy.handleCommand({ type: 'poll', round: 1, full: false });
    await until(() => reports.some(({ type }) => type === 'view'), 'a view was read');
    expect(reported()).toEqual([]);
    Object.assign(client, { serves: true });
    await until(() => reported().length === 2, 'it was told again');
    Object.assign(client, { serves: false });
    await until(() => reported().length === 3, 'the change was told');
    expect(reported().map(({ serves }) => serves)).toEqual([true, true, false]);
    expect(reported()[0]?.answers).toBe(1);
    expect(reported()[1]?.answers).toBeGreaterThan(1);
    proxy.handleCommand({ type: 'stop' });
  });

  it.each([
    ['counts the data where each member holds all of it', true],
    ['leaves the data out where members share it', undefined],
  ])('a digest %s', async (_, holdsAllData) => {
    const { client, reports, proxy, start } = setUp();
    let stored: Data = 'x';
    Object.assign(client, { holdsAllData, operate: async () => ({ type: 'ok', value: { value: stored } }) });
    start();
    const digestAt = async (round: number) => {
      proxy.handleCommand({ type: 'poll', round, full: false });
      const response = () => reports.find((report) => report.type === 'view' && report.round === round);
      await until(() => response() !== undefined, 'the view was told');
      return (response() as { readonly digest: string }).digest;
    };
    proxy.handleCommand({ type: 'operation', id: 1, channel: 'redis', f: 'write', value: { key: 'a', value: 'x' } });
    const before = await digestAt(1);
    stored = 'y';
    expect((await digestAt(2)) === before).toBe(holdsAllData !== true);
    proxy.handleCommand({ type: 'stop' });
  });

  it('serves polls and reads from a view that is read after the request, once the member responds', async () => {
    const { client, reports, proxy, start } = setUp();
    await until(() => proxy.view !== undefined, 'a view was read');
    start();
    client.current = undefined;
    proxy.handleCommand({ type: 'poll', round: 7, full: true });
    proxy.handleCommand({ type: 'operation', id: 3, channel: 'serf', f: 'members', value: null });
    proxy.handleCommand({ type: 'leave' });
    expect(client.left).toBe(1);
    await until(() => client.hasPendingRead, 'a view is asked for in vain');
    expect(reported(reports)).toEqual(['up', 'n2 alive']);
    client.current = { n1: 'alive' };
    client.close();
    await until(() => reports.some(({ type }) => type === 'reply'), 'both were answered');
    const view = { alive: ['n1'], suspect: [] };
    expect(reports.find(({ type }) => type === 'view')).toMatchObject({ round: 7, view });
    expect(reports.find(({ type }) => type === 'reply')).toMatchObject({ id: 3, outcome: { type: 'ok', value: view } });
    proxy.handleCommand({ type: 'stop' });
  });
});

it('a probe finds a member silent only if it responds to no read that began after the probe', async () => {
  let isFrozen = false;
  let respond: (() => void) | undefined;
  const view = () =>
    new Promise<MemberView>((resolve) => {
      respond = () => resolve({ n1: 'alive' });
      if (!isFrozen) respond();
    });
  const proxy = new MemberProxy({
    member: 'n1',
    client: { view, close: () => undefined },
    onView: () => undefined,
  } as unknown as ConstructorParameters<typeof MemberProxy>[0]);
  expect(await proxy.isSilent()).toBe(false);
  isFrozen = true;
  respond = undefined;
  await until(() => respond !== undefined, 'a read is in flight');
  const probe = proxy.isSilent();
  (respond as (() => void) | undefined)?.();
  expect(await probe).toBe(true);
  proxy.handleCommand({ type: 'stop' });
});
