/** `--upgrade-to`, from the options to the verdict of a simulated run. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { checkedChannels } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import type { RunEvidence } from '../../../impl/protocol.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import { runOnce } from '../execution/run-once.ts';
import { loadProtocols } from '../load-custom-protocols.ts';
import type { ProtocolSet } from '../protocol-registry.ts';
import { chooseSubject, openerOf } from '../subjects/choose-subject.ts';
import type { SubjectFlags } from '../subjects/subject-flags.ts';
import { type PlanSourceOptions, planRuns } from './plan-from-options.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-upgrade-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(name: string, text: string, mode = 0o644): string {
  writeFileSync(join(directory, name), text, { mode });
  return join(directory, name);
}

const rolloutOf = (text: string | true) => [{ nemesis: rollout, argument: rollout.parse(text) }];

async function prepare(flags: SubjectFlags, options: PlanSourceOptions = {}, protocols?: ProtocolSet) {
  const subject = await chooseSubject({ ...flags, plan: options.plan }, protocols);
  const defaults = options.plan === undefined ? { seed: '1', faults: rolloutOf(true) } : {};
  const { first: plan } = await planRuns(subject, { ...defaults, ...options });
  return { subject, plan };
}

const program = (name: string): string => file(name, `#!/bin/sh\necho "Redis server v=${name}"\n`, 0o755);
const [oldRedis, newRedis] = [program('7.0.1'), program('8.0.2')];
const redis = { system: 'redis', binary: oldRedis };

describe('an upgrade of a real system', () => {
  it('stores settings in the plan, and keeps the binary in the flags', async () => {
    const { subject, plan } = await prepare({ ...redis, upgradeTo: [`${newRedis},nodeTimeoutMs=5000`] });
    expect(plan.channels[0]?.upgrade).toEqual({ settings: { nodeTimeoutMs: 5000 }, needsBuild: true });
    expect(planText(plan)).not.toContain(directory);
    expect(subject.flags.slice(-2)).toEqual(['--upgrade-to', newRedis]);
    expect(await subject.identity.version()).toBe('Redis server v=7.0.1 → Redis server v=8.0.2');
  });

  it('replaces the old configuration, whose settings return to their defaults', async () => {
    const config = file('old.conf', 'cluster-node-timeout 3000\nhz 20\n');
    const { plan } = await prepare({ ...redis, upgradeTo: [file('new.conf', 'appendonly yes\nhz 30\n')] }, { config });
    expect(plan.channels[0]?.upgrade).toMatchObject({
      settings: { nodeTimeoutMs: 15_000, appendOnly: true },
      config: { lines: ['hz 30'] },
    });
  });

  it('has the longer bounds and the weaker claims of the two sides', async () => {
    const none = () => [];
    const oneWrite = {
      preloadBytes: 0,
      writes: () => [{ fromMs: 1000 }],
      processes: none,
      faults: none,
      owners: none,
      suspicions: none,
    } as unknown as RunEvidence;
    const channelOf = async (upgradeTo?: string) => {
      const { plan, subject } = await prepare({
        ...redis,
        upgradeTo: upgradeTo === undefined ? undefined : [upgradeTo],
      });
      const conditions = conditionsOf({ ...plan, faults: [] }, 'netns');
      const [channel] = checkedChannels(plan, conditions, subject.choices.protocols);
      const lostWrites = channel?.claims.find(({ property }) => property === 'lost-writes');
      const [exemption] = lostWrites?.exemptions?.(channel?.plan.settings, conditions, oneWrite) ?? [];
      return { ...channel?.bounds, exemption: exemption?.why };
    };
    const plain = await channelOf();
    expect(plain.exemption).toBeUndefined();
    expect(await channelOf('nodeTimeoutMs=1000')).toEqual(plain);
    expect((await channelOf('redis.nodeTimeoutMs=20000')).detectionMs).toBe((plain.detectionMs ?? 0) + 10_000);
    const evicting = file('evict.conf', 'maxmemory 1mb\nmaxmemory-policy allkeys-lru\n');
    expect((await channelOf(evicting)).exemption).toContain('allkeys-lru');
  });

  it.each([
    ['nodeTimeoutMs=15000', 'changes nothing'],
    [oldRedis, 'the build that members start with'],
    ['nodeTimeout=1', 'unknown setting'],
    ['nodeTimeoutMs=1', 'out of range'],
    ['replicas=2', 'fixed once the cluster has formed'],
    ['redis:8', 'neither a file nor a program'],
    [`${newRedis},${oldRedis}`, 'several builds'],
  ])('refuses %s', async (what, message) => {
    await expect(prepare({ ...redis, upgradeTo: [what] })).rejects.toThrow(message);
  });

  it('needs a rollout', async () => {
    await expect(prepare({ ...redis, upgradeTo: [newRedis] }, { faults: [] })).rejects.toThrow('without a rollout');
  });

  it('refuses a stored plan without what it upgrades to, or with a forbidden line', async () => {
    const { plan } = await prepare({ ...redis, upgradeTo: [newRedis] });
    const open = async (upgrade: Plan['channels'][number]['upgrade']) => {
      const channels = plan.channels.map((channel) => ({ ...channel, upgrade }));
      const stored = await prepare(redis, { plan: file('plan.json', planText({ ...plan, channels })) });
      const opener = await openerOf(stored.plan, 'netns', stored.subject);
      return opener({ plan: stored.plan } as Parameters<typeof opener>[0]);
    };
    await expect(open({ settings: {}, needsBuild: true })).rejects.toThrow('another build');
    await expect(open(undefined)).rejects.toThrow('nothing to upgrade to');
    const config = { file: 'redis.conf', settings: {}, lines: ['loadmodule x.so'] };
    await expect(open({ settings: {}, config })).rejects.toThrow('does not allow');
  });
});

describe('an upgrade of a protocol in the simulator', () => {
  /** A protocol that stores its format, and refuses a newer one. */
  const moduleOf = (version: number): string =>
    file(
      `v${version}.mjs`,
      `export default {
        name: 'mine', role: 'membership', workloads: ['membership'], converges: true,
        settings: { offset: { default: 0, unit: 'times', doc: 'Added to the format.', source: 'own' } },
        init: () => ({}), view: () => ({ alive: [], suspect: [] }), decode: (raw) => raw, kindOf: () => 'none',
        handle(state, event, ctx) {
          if (event.type !== 'start') return;
          const format = ${version} + ctx.settings.offset;
          if ((event.restored ?? []).some((stored) => stored > format)) throw new Error('unknown format');
          ctx.persist(format);
        },
      };`,
    );

  async function crashOf(upgradeTo: string, options: string | true) {
    const { protocols } = await loadProtocols([moduleOf(1)], {});
    const planning = { protocol: ['mine'], members: 3, faults: rolloutOf(options) };
    const { plan, subject } = await prepare({ upgradeTo: [upgradeTo] }, planning, protocols);
    const result = await runOnce({ plan, subject, cluster: 'sim', signal: new AbortController().signal }, undefined);
    return result?.properties.find(({ name }) => name === 'no-crash')?.witness?.summary;
  }

  it.each([['offset=1'], [moduleOf(2)]])('to %s reads the old state, and a rollback returns to the old', async (to) => {
    expect(await crashOf(to, true)).toBeUndefined();
    expect(await crashOf(to, 'rollback')).toMatch(/^n3 .* the old version after the rollback .*unknown format/);
  });
});
