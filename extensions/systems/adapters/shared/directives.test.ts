/** Directives of the user's configuration that change what a system guarantees change its claims and bounds. */
import { expect, it } from 'vitest';
import type { AnySystem } from '../../../../domain/model/system.ts';
import { faultFreeConditions } from '../../../../impl/protocol.testkit.ts';
import { type Absence, type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import { alertmanager } from '../alertmanager/alertmanager.ts';
import { consul } from '../consul/consul.ts';
import { redis } from '../redis/redis.ts';

function down(places: readonly number[], more: Partial<Absence> = {}): Partial<Conditions> {
  const absences = [{ places, atMs: 0, untilMs: 20_000, restarts: true, ...more }];
  return { away: [places], absences, stayDown: [] };
}
const MASTER = down([0]);
const MASTER_LOST = { ...MASTER, livesLost: ['n1'], stayDown: ['n1'] };

/** Returns the properties that the system does not guarantee under these faults, given its configuration file. */
function exemptProperties(system: AnySystem, text: string, faults: Partial<Conditions>, set = {}): string[] {
  const { lines, settings } = system.readConfig?.(text) ?? {};
  const chosen = { ...settingsOf<object>(system.settings, 'default'), ...settings, ...set };
  const conditions = faultFreeConditions(6, { ...faults, config: lines });
  return system.claims.filter(({ beyond }) => beyond?.(chosen, conditions)).map(({ property }) => property);
}

const LEAVES = '{"leave_on_terminate": true}';
const TERMINATED = down([0], { isGraceful: true, graceMs: 30_000 });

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
  ['encrypt_verify_incoming = false', consul, {}, [], { encrypt: true }],
  [
    'encrypt_verify_incoming = false, encrypt_verify_outgoing = false',
    consul,
    {},
    ['cluster-isolation'],
    { encrypt: true },
  ],
  [LEAVES, consul, TERMINATED, []],
  [LEAVES, consul, down([0, 1], { isGraceful: true }), ['convergence', 'refutation', 'final-availability']],
];

it.each(CASES.map(([text, system, faults, expected, set]) => ({ text, system, faults, expected, set })))(
  '$text (case %#) gives up exactly the guarantees that depend on it',
  ({ text, system, faults, expected, set }) => {
    const byDefault = exemptProperties(system, system === redis ? '' : '{}', faults, set);
    expect(exemptProperties(system, text, faults, set).filter((name) => !byDefault.includes(name))).toEqual(expected);
  },
);

it('min-replicas-to-write adds the time to sync a replica to the service bound', () => {
  const boundMs = (...config: string[]): number =>
    redis.bounds(settingsOf(redis.settings, 'default'), faultFreeConditions(6, { config })).backInServiceMs ?? 0;
  expect(boundMs('min-replicas-to-write 1', 'repl-diskless-sync-delay 20') - boundMs()).toBe(22_000);
});

it('refuses Alertmanager flags that disable clustering', () => {
  for (const text of ['--cluster.listen-address=', "--cluster.listen-address=''"])
    expect(() => alertmanager.readConfig?.(text)).toThrow('disables clustering');
});
