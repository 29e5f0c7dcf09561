import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { faultFreeConditions } from '../../../impl/protocol.testkit.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { commandOf } from '../../adapters/member-command.ts';
import { loadSystem } from '../../app/systems/load-system.ts';
import { rejectionOf } from '../../cli/wording.testkit.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-new-system-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

it('an adapter without claims gets default claims that match its workloads and bounds', () => {
  const noop = () => undefined;
  const guaranteedProperties = (overrides: object) =>
    completeAdapter({ name: 'mine', program: 'mine', command: noop, connect: noop, ...overrides }, 'mine.mjs')
      .claims.filter(({ beyond }) => beyond?.({}, faultFreeConditions(3)) === undefined)
      .map(({ property }) => property);
  expect(guaranteedProperties({})).toEqual(['convergence', 'detection']);
  expect(guaranteedProperties({ bounds: () => ({ convergenceMs: 1000 }) })).toEqual(['convergence']);
  // Data claims are added, but outside the fault model, so lost writes are only reported.
  const { claims } = completeAdapter(
    { name: 'mine', program: 'mine', command: noop, connect: noop, workloads: ['membership', 'register'] },
    'mine.mjs',
  );
  expect(claims.map(({ property }) => property)).toEqual(['convergence', 'detection', 'lost-writes', 'phantom-values']);
  expect(guaranteedProperties({ workloads: ['membership', 'register'] })).toEqual([
    'convergence',
    'detection',
    'phantom-values',
  ]);
  expect(guaranteedProperties({ workloads: ['membership', 'register'], isLinearizable: true })).toEqual([
    'convergence',
    'detection',
    'lost-writes',
    'phantom-values',
    'linearizability',
  ]);
});

it.each(['etcd', 'hazelcast', 'rabbitmq'])("the %s example builds a member's command and a client", async (name) => {
  vi.stubEnv('HAZELCAST_JAR', '/opt/hazelcast.jar');
  const system = await loadSystem(join(ROOT, 'examples', 'systems', `${name}.mjs`));
  expect(system.name).toBe(name);
  const others = [{ name: 'n2', address: '198.18.1.2' }];
  const member = { name: 'n1', place: 0, address: '198.18.1.1', others, settings: {}, isBack: false };
  const { args, files = {}, environment = {} } = commandOf(system, member);
  // The command includes the peer's address.
  expect(JSON.stringify([args, files, environment])).toContain('198.18.1.2');
  expect(system.connect(member)).toMatchObject({ view: expect.any(Function), close: expect.any(Function) });
  vi.unstubAllEnvs();
});

it('rejects an incomplete adapter and names the missing field', async () => {
  const noop = () => undefined;
  const complete = { name: 'mine', program: 'mine', command: noop, connect: noop };
  expect(completeAdapter(complete, 'mine.mjs')).toMatchObject({ program: 'mine', usualTimeMs: 70_000 });
  expect(() => completeAdapter({ ...complete, connect: undefined }, 'mine.mjs')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: the adapter has no connect (given: mine.mjs); hearsay new system NAME generates a complete adapter]`,
  );
  expect(() => completeAdapter({ ...complete, command: 'ls' }, 'mine.mjs')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: the adapter's command is not a function (given: mine.mjs); hearsay new system NAME generates a complete adapter]`,
  );
  expect(() => completeAdapter({ ...complete, name: 'My System' }, 'mine.mjs')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: the adapter's name may contain only lowercase letters, digits and hyphens (given: My System); use a name such as my-system]`,
  );
  const empty = join(dir, 'empty.mjs');
  writeFileSync(empty, 'export const adapter = 1;\n');
  expect(await rejectionOf(loadSystem(empty))).toMatchInlineSnapshot(
    `"UserError: the module's default export is not an adapter (given: <path>); hearsay new system NAME generates a complete adapter"`,
  );
});
