/** Every setting of every built-in system changes the run, or is refused. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { AnySystem, Member } from '../../../../domain/model/system.ts';
import { callCli } from '../../../../harness/cli/call-cli.testkit.ts';
import { faultFreeConditions } from '../../../../impl/protocol.testkit.ts';
import { type Conditions, type Setting, settingsOf } from '../../../../impl/protocol.ts';
import { systems } from '../../registry.ts';
import { effect, isolate, kill, ScriptedRun } from './scripted-run.testkit.ts';

// The command of Cassandra's image copies an installed agent.
beforeAll(() => {
  const home = mkdtempSync(join(tmpdir(), 'hearsay-home-'));
  mkdirSync(join(home, '.hearsay/cassandra/agents'), { recursive: true });
  writeFileSync(join(home, '.hearsay/cassandra/agents/jolokia.jar'), '');
  vi.stubEnv('HOME', home);
  return () => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  };
});

type Settings = Record<string, unknown>;

const N = 9;
/** A bound may be the maximum of several settings, so that only a larger value changes it. */
const RAISED = ['retryIntervalMs'];
/**
 * Settings that the harness applies, not the adapter: the launcher moves the member, and an attached run refuses that.
 */
const APPLIED_BY_LAUNCHER = ['newAddressAtReturn'];
/** Settings that describe the cluster to the checkers. */
const DESCRIPTIVE = ['mixedRoles'];
/** What other settings need in order to have an effect. */
const PREREQUISITES: Readonly<Record<string, Settings>> = {
  stableAfterMs: { downing: 'split-brain-resolver' },
  tlsVerify: { tls: true },
};
/** A native file for each system that takes one. It sets keys that the adapter writes too. */
const CONFIGS: Readonly<Record<string, string>> = {
  redis: 'cluster-node-timeout 5000\nappendonly no\nmaxmemory 1gb',
  consul: '{"gossip_lan": {"probe_interval": "3s", "gossip_nodes": 4}, "autopilot": {"min_quorum": 3}}',
  serf: '{"profile": "lan", "log_level": "warn"}',
  alertmanager: '--cluster.probe-interval=3s --log.level=warn',
};

const down = (...places: number[]) => ({
  away: [places],
  absences: [{ places, atMs: 0, untilMs: 9e4, restarts: true }],
});
const CONDITIONS: readonly Conditions[] = [
  { effects: [effect({ process: 'kill' })], ...down(0) },
  { effects: [effect({ process: 'kill' })], ...down(2, 5, 8) },
  { effects: [effect({ process: 'kill' })], ...down(3, 4) },
  { effects: [effect({ process: 'kill' })], ...down(0, 1), livesLost: ['n1', 'n2'], stayDown: ['n1', 'n2'] },
  { absences: [{ places: [0], atMs: 0, untilMs: 9, restarts: true, moves: true as const }] },
  { effects: [effect({ lossRate: 1 })], longestLinkFaultMs: 90_000 },
  {
    effects: [effect({ process: 'kill' })],
    away: [[0, 1]],
    absences: [{ places: [0, 1], atMs: 0, untilMs: 9, restarts: true, isGraceful: true as const }],
  },
].map((faults) => faultFreeConditions(N, faults));

function otherValue(key: string, { default: value, values }: Setting<unknown>): unknown {
  if (values !== undefined) return values.find((other) => other !== value);
  if (typeof value === 'number') return value < 5 ? value + 2 : value * (RAISED.includes(key) ? 2 : 0.75);
  return typeof value === 'boolean' ? !value : `${value}2`;
}

const memberOf = (settings: Settings, more: Partial<Member> = {}): Member => {
  const others = [{ name: 'n2', address: '127.0.0.3' }];
  return { name: 'n1', place: 0, address: '127.0.0.2', others, settings, isBack: false, ...more };
};

/**
 * What hearsay starts: every member's command, at its first start, at a restart and as a foreign member, and the number
 * of shards.
 */
function clusterOf(system: AnySystem, settings: Settings, config?: readonly string[]): string {
  const commands = Array.from({ length: N }, (_, place) =>
    [{}, { isBack: true }, { isForeign: true as const }].map((start) =>
      system.command(memberOf(settings, { place, config, ...start })),
    ),
  );
  return JSON.stringify([commands, system.probing ? system.probing.shards?.(settings, N) : undefined]);
}

function guaranteesOf(system: AnySystem, settings: Settings): string {
  const { claims, bounds, retentionMs } = system;
  // A year is longer than every retention time and reconnect timeout.
  const faults = [kill('n1', 2000, 3000), kill('n2,n3', 4000, 5000, 'never'), isolate('n4', 1000, 365 * 86_400_000)];
  const moved = {
    id: 'moved',
    type: 'replace',
    targets: ['n1'],
    restart: 'with-state',
    atMs: 6000,
    untilMs: 7000,
  } as const;
  const run = new ScriptedRun(system, [...faults, moved], { n: N, set: settings });
  run.reportsOwner('n2', 'n1', 0).writes('n1', null, 1900).marks('n5', 'n4', 'dead', 9000);
  const exemptions = claims.map(({ property }) => run.exemptions(property));
  const under = (conditions: Conditions) => [
    bounds(settings, conditions),
    claims.map(({ beyond }) => beyond?.(settings, conditions)),
    (['dead', 'left'] as const).map(
      (status) => typeof retentionMs === 'function' && retentionMs(settings, { status }, conditions),
    ),
  ];
  return JSON.stringify([CONDITIONS.map(under), exemptions]);
}

/** Returns whether the system's client reads the setting. */
async function isReadByClient(system: AnySystem, settings: Settings, key: string): Promise<boolean> {
  let isRead = false;
  const watched = Object.defineProperty({ ...settings }, key, {
    get() {
      isRead = true;
      return settings[key];
    },
  });
  const client = system.connect(memberOf(watched));
  if (system.name === 'pekko') {
    vi.stubGlobal('fetch', async () => new Response('{"members": [], "unreachable": []}'));
    await Promise.allSettled([client.operate?.('add', 1), client.view()]);
  }
  client.close();
  if (key === 'autoJoin') await system.join?.(memberOf(watched));
  return isRead;
}

afterEach(() => void vi.unstubAllGlobals());

const ROWS = [...systems.values()].flatMap((system) =>
  Object.entries(system.settings as Record<string, Setting<unknown>>)
    .filter(([key]) => !APPLIED_BY_LAUNCHER.includes(key))
    .map(([key, spec]) => {
      const before = { ...settingsOf<Settings>(system.settings, 'default'), ...PREREQUISITES[key] };
      return {
        title: `${system.name}.${key}`,
        system,
        key,
        before,
        after: { ...before, [key]: otherValue(key, spec) },
      };
    }),
);

describe.each(ROWS)('$title', ({ system, key, before, after }) => {
  const changesGuarantees = (): boolean => guaranteesOf(system, before) !== guaranteesOf(system, after);
  const isRefused = ({ workloads }: AnySystem, attached?: Record<string, string>): boolean =>
    system.ignoredSettings?.(after, workloads, { n: 99, attached })[key] !== undefined;

  it('changes the members or their clients, also in an image and with a configuration file', async () => {
    const config = system.readConfig?.(CONFIGS[system.name] ?? '').lines;
    const variants = [[system], [{ ...system, ...system.inImage }], [system, config]] as const;
    for (const [variant, lines] of variants) {
      const hasEffect = DESCRIPTIVE.includes(key)
        ? changesGuarantees()
        : clusterOf(variant, before, lines) !== clusterOf(variant, after, lines) ||
          (await isReadByClient(variant, after, key));
      expect(hasEffect || isRefused(variant)).toBe(true);
    }
    expect(isRefused(system)).toBe(false);
  });

  it('changes the guarantees or the clients of an attached cluster, or is refused', async () => {
    const reported = system.readSettings === undefined ? {} : { [key]: String(before[key]) };
    expect(changesGuarantees() || (await isReadByClient(system, after, key)) || isRefused(system, reported)).toBe(true);
  });
});

it.each([
  ['redis', ['--set', 'redis.replicas=2'], 'need 9 members'],
  ['redis', ['--set', 'redis.replicas=1,2'], 'need 9 members'],
  ['pekko', ['--set', 'pekko.stableAfterMs=5000'], 'pekko.downing=split-brain-resolver'],
  ['consul', ['--set', 'consul.reads=stale', '--workload', 'membership'], 'no register workload'],
])('%s refuses %j, which would do nothing', async (name, flags, reason) => {
  const { code, stderr } = await callCli('nemesis', '--system', name, '--kill', 'n1', ...flags);
  expect([code, stderr]).toEqual([64, expect.stringContaining(reason)]);
});
