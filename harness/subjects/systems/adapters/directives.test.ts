/** Directives of the user's configuration that change what a system guarantees change its claims and bounds. */
import { expect, it } from 'vitest';
import { faultFreeConditions } from '../../../../impl/protocol.testkit.ts';
import { type Absence, type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import type { AnySystem } from '../../../model/system.ts';
import { alertmanager } from './alertmanager.ts';
import { consul } from './consul.ts';
import { redis } from './redis.ts';
import { serf } from './serf.ts';

function down(places: readonly number[], more: Partial<Absence> = {}): Partial<Conditions> {
  const absences = [{ places, atMs: 0, untilMs: 20_000, restarts: true, ...more }];
  return { kinds: ['kill'], away: [places], absences, stayDown: [] };
}
const MASTER = down([0]);
const MASTER_LOST = { ...MASTER, livesLost: ['n1'], stayDown: ['n1'] };
const PARTITION = { kinds: ['partition'], longestLinkFaultMs: 40_000 };
const NO_FAILOVER = { ...MASTER, newRoles: [] };

/** Returns the properties that the system does not guarantee under these faults, given its configuration file. */
function exemptProperties(system: AnySystem, text: string, faults: Partial<Conditions>, set = {}): string[] {
  const { lines, settings } = system.readConfig?.(text) ?? {};
  const chosen = { ...settingsOf<object>(system.settings, 'default'), ...settings, ...set };
  const conditions = faultFreeConditions(6, { ...faults, config: lines });
  return system.claims.filter(({ beyond }) => beyond?.(chosen, conditions)).map(({ property }) => property);
}

const LEAVES = '{"leave_on_terminate": true}';
const TERMINATED = down([0], { isGraceful: true, graceMs: 30_000 });
const DATA = ['lost-writes', 'stale-reads'];
const NO_SEEDS = { seedsAtReturn: false, snapshot: true };

const CASES: readonly (readonly [string, AnySystem, Partial<Conditions>, readonly string[], object?])[] = [
  ['cluster-replica-no-failover yes', redis, MASTER, ['failover', 'service']],
  ['cluster-slave-no-failover "Yes"', redis, MASTER_LOST, ['failover', 'service', 'final-availability']],
  ['cluster-replica-no-failover yes\ncluster-replica-no-failover no', redis, MASTER, []],
  ['cluster-replica-validity-factor 1', redis, MASTER, [], { nodeTimeoutMs: 2000 }],
  ['cluster-replica-validity-factor 1\nrepl-ping-replica-period 1', redis, MASTER, ['failover', 'service']],
  ['cluster-replica-validity-factor 0\nrepl-ping-replica-period 1', redis, MASTER, []],
  ['min-replicas-to-write 1', redis, {}, []],
  ['min-replicas-to-write 1', redis, down([3]), ['service']],
  ['min-replicas-to-write 1', redis, MASTER_LOST, ['service', 'final-availability']],
  ['min-replicas-to-write 1\nmin-replicas-max-lag 0', redis, MASTER, []],
  ['maxmemory 1mb\nmaxmemory-policy allkeys-lru', redis, {}, DATA],
  ['maxmemory 1mb\nmaxmemory-policy volatile-lru', redis, {}, []],
  ['maxmemory-policy allkeys-lru', redis, {}, []],
  ['save ""', redis, TERMINATED, DATA],
  ['save ""\nsave 900 1', redis, TERMINATED, []],
  ['save ""\nappendonly yes', redis, TERMINATED, []],
  ['save ""\nshutdown-on-sigterm save', redis, TERMINATED, []],
  ['shutdown-on-sigterm nosave', redis, TERMINATED, DATA],
  ['shutdown-on-sigterm save now', redis, TERMINATED, DATA],
  ['shutdown-timeout 60', redis, TERMINATED, DATA],
  ['{"reconnect_timeout": "10s"}', consul, PARTITION, ['convergence', 'final-availability']],
  ['{"reconnect_timeout": "8h"}', consul, PARTITION, []],
  ['{"limits": {"rpc_rate": 5}}', consul, {}, ['service']],
  ['{"limits": {"rpc_rate": -1}}', consul, {}, []],
  ['{"limits": {"request_limits": {"mode": "enforcing"}}}', consul, {}, ['service']],
  [LEAVES, consul, TERMINATED, []],
  [LEAVES, consul, down([0, 1], { isGraceful: true }), ['convergence', 'final-availability']],
  [LEAVES, serf, TERMINATED, []],
  [LEAVES, serf, TERMINATED, ['convergence'], NO_SEEDS],
  ['{"leave_on_terminate": true, "rejoin_after_leave": true}', serf, TERMINATED, [], NO_SEEDS],
];

it.each(CASES.map(([text, system, faults, expected, set]) => ({ text, system, faults, expected, set })))(
  '$text (case %#) gives up exactly the guarantees that depend on it',
  ({ text, system, faults, expected, set }) => {
    const byDefault = exemptProperties(system, system === redis ? '' : '{}', faults, set);
    expect(exemptProperties(system, text, faults, set).filter((name) => !byDefault.includes(name))).toEqual(expected);
  },
);

it('appendfsync always guarantees writes across a restart without a failover', () => {
  const always = 'appendonly yes\nappendfsync always';
  expect(exemptProperties(redis, always, NO_FAILOVER)).toEqual([]);
  expect(exemptProperties(redis, always, { ...MASTER, newRoles: ['master'] })).toContain('lost-writes');
  expect(exemptProperties(redis, always, { ...NO_FAILOVER, livesLost: ['n1'] })).toContain('lost-writes');
  for (const text of ['appendonly yes', 'appendfsync always'])
    expect(exemptProperties(redis, text, NO_FAILOVER)).toContain('lost-writes');
});

it('min-replicas-to-write adds the time to sync a replica to the service bound', () => {
  const boundMs = (...config: string[]): number =>
    redis.bounds(settingsOf(redis.settings, 'default'), faultFreeConditions(6, { config })).backInServiceMs ?? 0;
  expect(boundMs('min-replicas-to-write 1', 'repl-diskless-sync-delay 20') - boundMs()).toBe(22_000);
});

it('refuses Alertmanager flags that disable clustering', () => {
  for (const text of ['--cluster.listen-address=', 'ARGS="--cluster.listen-address=\'\'"'])
    expect(() => alertmanager.readConfig?.(text)).toThrow('disables clustering');
});
