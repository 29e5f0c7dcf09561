/** Uses a fake platform and fake injectors. attached.kernel.test.ts covers real ones. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { RestoredState } from '../../../harness/clusters/agents/fault-target.ts';
import type { Injector } from '../../../harness/clusters/agents/injector-client.ts';
import type { GuardianClient } from '../../../harness/host/guardian-client.ts';
import { summarizeRestoration } from '../subject/attached-system.ts';
import { InjectorPool } from './injector-pool.ts';
import type { AttachedEndpoint } from './member-endpoints.ts';
import type { Container, Platform, PlatformSession } from './platform.ts';
import { isRestored, Restoration } from './restoration.ts';

/** Runs the clock at 20x, because each restoration retry sleeps for a real second. */
beforeEach(() => {
  const start = performance.now();
  const now = performance.now.bind(performance);
  vi.spyOn(performance, 'now').mockImplementation(() => start + (now() - start) * 20);
});
afterEach(() => void vi.restoreAllMocks());

const CLEAN: RestoredState = { isReachable: true, leftovers: [] };

/** `readBacks` lists what each successive injector reports for pod `b`. An Error simulates losing that injector. */
function fakeCluster(readBacks: readonly (RestoredState | Error)[], overrides: Partial<Platform> = {}) {
  const events: string[] = [];
  let injectors = 0;
  const startInjector = async (): Promise<Injector> => {
    const readBack = readBacks[Math.min(injectors++, readBacks.length - 1)];
    let lose: (reason: string) => void = () => undefined;
    const call = async (method: string, { scope }: { readonly scope: { readonly pod: string } }) => {
      if (method !== 'restore') return undefined;
      if (!(readBack instanceof Error)) return scope.pod === 'b' ? readBack : CLEAN;
      lose(readBack.message);
      throw readBack;
    };
    return {
      call,
      lost: new Promise((resolve) => (lose = resolve)),
      end: async () => undefined,
    } as unknown as Injector;
  };
  const platform = {
    startInjector,
    locate: async (pod: string) => ({ host: 'node a', scope: { pod }, hasOwnNetwork: true }),
    inspect: async () => ({ state: 'running', network: { addresses: { pods: '198.18.0.9' } } }),
    reasonOf: (error: Error) => error.message,
    ...overrides,
  } as Platform;
  const session: PlatformSession = {
    platform,
    cluster: 'kubernetes',
    cleanCommand: (run) => ['clean', '--cluster', 'kubernetes', '--context', 'my cluster', '--run-id', run],
    close: async (restored) => void events.push(restored ? 'record removed' : 'record kept'),
  };
  const restoration = new Restoration({
    run: 'a1',
    session,
    injectors: new InjectorPool(platform),
    control: { isRunning: async () => true, acquire: () => Promise.reject() },
    guard: { forceCleanup: () => events.push('guardian retries') } as unknown as GuardianClient,
  });
  const cover = (chosen = {}, healthy: readonly string[] = []): Restoration => {
    const members = ['a', 'b'].map(
      (id) => ({ id, name: `redis-${id}`, chosen, isReady: healthy.includes(id) }) as AttachedEndpoint,
    );
    restoration.setTargets({ record: { members }, members, clients: [] });
    return restoration;
  };
  return { restoration, withTargets: cover, events, injectors: () => injectors };
}

test('a cluster counts as restored once all pods are read back clean', async () => {
  const { withTargets, events, injectors } = fakeCluster([CLEAN]);
  const result = await withTargets().finish();
  expect([isRestored(result), result.containers, events, injectors()]).toEqual([true, 2, ['record removed'], 1]);
  expect(summarizeRestoration([result], 'pod')?.text).toMatchInlineSnapshot(
    `"restored: 2 pods running; verified: no rule, qdisc or stopped process left"`,
  );
});

test('a lost injector is replaced by a new one, which restores and verifies the pods', async () => {
  const { withTargets, injectors } = fakeCluster([new Error('SIGKILL'), CLEAN]);
  expect([isRestored(await withTargets().finish()), injectors()]).toEqual([true, 2]);
});

test('leftovers are reported with the cleanup command, and the run record is kept', async () => {
  const { withTargets, events } = fakeCluster([{ isReachable: true, leftovers: ['qdisc 4ea5: on eth0'] }]);
  const summary = summarizeRestoration([await withTargets().finish()], 'pod');
  expect(summary?.isRestored).toBe(false);
  expect(summary?.text).toMatch(
    /^NOT RESTORED: redis-b: qdisc 4ea5: on eth0; .* clean --cluster kubernetes --context 'my cluster' --run-id a1$/,
  );
  expect(events).toEqual(['record kept', 'guardian retries']);
});

test.each<readonly [string, RestoredState | Error, Partial<Platform>]>([
  ['every injector is lost', new Error('SIGKILL'), {}],
  ['a pod has no process through which to reach its network', { isReachable: false, leftovers: [] }, {}],
  ['the platform does not respond', CLEAN, { locate: () => Promise.reject(new Error('connection refused')) }],
  ['a node does not respond', CLEAN, { whyUnverified: async () => 'node a does not answer' }],
])('restoration is reported as unverified if %s', async (_, readBack, platform) => {
  const result = await fakeCluster([readBack], platform).withTargets().finish();
  expect([isRestored(result), result.problems]).toEqual([false, [expect.stringContaining('not verified')]]);
});

test('a member that moved or did not rejoin is reported without a cleanup command', async () => {
  const restoration = fakeCluster([CLEAN]).withTargets({ pods: '198.18.0.2' });
  restoration.report('replaced members have not rejoined');
  expect(await restoration.finish()).toMatchObject({
    problems: ['redis-a, redis-b: moved from 198.18.0.2 to 198.18.0.9', 'replaced members have not rejoined'],
    cleanCommand: undefined,
  });
});

test.each([
  [Number.POSITIVE_INFINITY, [expect.stringMatching(/^redis-b: healthy before/)]],
  [5000, []],
])('a member that was healthy, and recovers after %d ms, is named only if it stays unhealthy', async (ms, problems) => {
  const healthyAt = performance.now() + ms;
  const inspect = async (id: string) =>
    ({ state: 'running', isReady: id === 'b' && performance.now() > healthyAt }) as Container;
  const result = await fakeCluster([CLEAN], { inspect }).withTargets({}, ['b']).finish();
  expect(result).toMatchObject({ problems, cleanCommand: undefined });
});

test('a refused run neither touches members, which another run may be using, nor reports a restoration', async () => {
  const { restoration, injectors } = fakeCluster([CLEAN]);
  expect([summarizeRestoration([await restoration.finish()], 'pod'), injectors()]).toEqual([undefined, 0]);
});
