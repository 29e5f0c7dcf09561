import { expect, it } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { BASE_REQUEST } from '../../cli/common/plan-request.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { createRegistry } from '../registry.ts';
import { alertmanager, redis, serf, systems } from '../subjects/builtin-systems.testkit.ts';
import { ReportedSettings } from './attached-settings.ts';
import { parseOverride } from './parse-options.ts';

type Settings = Readonly<Record<string, Data>>;

const HEAL_MS = 400_000;
const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'never', atMs: 1000, untilMs: HEAL_MS };
const MEMBERS = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];

function planOf(system: AnySystem, reports: readonly Settings[], flags: readonly string[] = []) {
  const reported = new ReportedSettings(
    system,
    reports.map((settings) => ({ settings })),
  );
  const set = flags.map((flag) => parseOverride(`${system.name}.${flag}`));
  const request = {
    ...BASE_REQUEST,
    seed: '1',
    nodes: 6,
    timeMs: HEAL_MS,
    protocols: [system.name],
    workloads: ['membership'],
  };
  const plan = makePlan(
    { ...request, profile: 'default', overrides: reported.overrides(set) },
    createRegistry(system).catalog,
  );
  return reported.record({ ...plan, faults: [KILL] }, set);
}

/** Checks a run in which nobody ever detects the crash of n3 or takes over its shard. */
function check(property: string, ...[system, ...rest]: Parameters<typeof planOf>) {
  const history = new TestHistory({ channels: [], members: MEMBERS });
  for (const observer of MEMBERS.filter((name) => name !== 'n3')) {
    history.observe(10, observer, system.name, {
      kind: 'status',
      subject: 'n3',
      subjectLife: 0,
      status: 'alive',
      incarnation: 0,
    });
    history.observe(10, observer, system.name, { kind: 'owner', part: 'slots 0-9', owner: 'n3' });
  }
  history.fault(1000, 'k', 'kill', 'start').member('n3', 1000, 'crash').fault(HEAL_MS, 'k', 'kill', 'end');
  history
    .phase(HEAL_MS, 'heal')
    .phase(HEAL_MS + 1000, 'final')
    .end(HEAL_MS + 2000);
  const analyzer = createAnalyzer(planOf(system, ...rest), 'docker', createRegistry(system).analyzerDeps);
  for (const line of history.lines) analyzer.line(line);
  const { properties, caveats = [] } = analyzer.end();
  return { ...properties.find(({ name }) => name === property), caveat: caveats.join() };
}

it.each([...systems.values()])('$name misses no bound until the settings that it names are given', (system) => {
  const { verdict, reason = '', caveat } = check('detection', system, [{}]);
  expect(verdict).toBe('unknown');
  const keys = [...reason.matchAll(/--set \w+\.(\w+)=/g)].map(([, key = '']) => key);
  for (const key of keys) expect(caveat).toContain(`--set ${system.name}.${key}=`);
  const flags = keys.map((key) => `${key}=${system.settings[key]?.default}`);
  expect(check('detection', system, [{}], flags).verdict).toBe('invalid');
});

const TOPOLOGY = { replicas: 1, mixedRoles: true };

it('fails on a setting that some member reports, whatever else is unread', () => {
  const { verdict, caveat } = check('detection', redis, [{}, { ...TOPOLOGY, nodeTimeoutMs: 3000 }]);
  expect([verdict, caveat]).toEqual(['invalid', expect.not.stringContaining('nodeTimeoutMs')]);
});

it('checks members that differ against the longest bound', () => {
  const reports = [3000, 60_000].map((nodeTimeoutMs) => ({ ...TOPOLOGY, nodeTimeoutMs }));
  expect(planOf(redis, reports).channels[0]).toMatchObject({
    settings: { nodeTimeoutMs: 60_000 },
    attached: { unread: { nodeTimeoutMs: { values: [60_000, 3000] } } },
  });
  expect(check('detection', redis, reports).verdict).toBe('invalid');
});

it('reads and sets the directives that a claim depends on', () => {
  const known = { ...TOPOLOGY, nodeTimeoutMs: 3000, clusterReplicaValidityFactor: '10', replPingReplicaPeriod: '10' };
  expect(check('failover', redis, [known])).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringContaining('clusterReplicaNoFailover'),
  });
  expect(check('failover', redis, [known], ['clusterReplicaNoFailover=no']).verdict).toBe('invalid');
  expect(check('failover', redis, [{ ...known, clusterReplicaNoFailover: 'yes' }]).verdict).toBe('not-applicable');
  expect(() => planOf(redis, [known], ['clusterReplicaNoFailover=maybe'])).toThrow('maybe');
});

it.each([
  ['serf agent -profile=local', serf, 'invalid'],
  ['serf agent', serf, 'invalid'],
  ['serf agent -config-dir /etc/serf', serf, 'unknown'],
  ['serf agent -config-dir /etc/serf -profile lan', serf, 'invalid'],
  ['alertmanager --cluster.probe-interval 2s', alertmanager, 'invalid'],
  ['alertmanager --cluster.probe-interval=$(INTERVAL)', alertmanager, 'unknown'],
  ['alertmanager @flags', alertmanager, 'unknown'],
])('takes from `%s` only what it proves', (command, system, verdict) => {
  expect(check('detection', system, [system.readCommand?.(command)?.settings ?? {}]).verdict).toBe(verdict);
});

it("discounts a custom adapter's bound only if it reads the setting", () => {
  const settings = { timeoutMs: { default: 1000, unit: 'ms', doc: '', source: '' } };
  const base = { name: 'own', program: 'own', settings, command: () => ({ args: [] }), connect: serf.connect };
  const bounds = ({ timeoutMs }: Settings) => ({ detectionMs: timeoutMs, convergenceMs: 1000 });
  const verdictOf = (fields: object) =>
    check('detection', completeAdapter({ ...base, ...fields }, 'own.mjs'), [{}]).verdict;
  expect([{}, { bounds }, { bounds, clientSettings: ['timeoutMs'] }].map(verdictOf)).toEqual([
    'invalid',
    'unknown',
    'invalid',
  ]);
});

it('keeps what a saved plan was given, but not what it assumed', () => {
  const unreadOf = (...flags: string[]) =>
    new ReportedSettings(redis, [{ settings: {} }]).record(planOf(redis, [{}], flags)).channels[0]?.attached?.unread;
  expect(unreadOf()).toHaveProperty('nodeTimeoutMs');
  expect(unreadOf('nodeTimeoutMs=60000')).not.toHaveProperty('nodeTimeoutMs');
});
