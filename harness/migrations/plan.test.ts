import { expect, test } from 'vitest';
import { planText } from '../../domain/model/plan.ts';
import { settingsOf } from '../../impl/protocol.ts';
import { PLAN_CATALOG } from '../app/registry.testkit.ts';
import { parsePlan } from '../plan/read-plan.ts';
import { planOf } from '../test/e2e/scenario.testkit.ts';
import { completePlan, migratePlanFields } from './plan.ts';

const today = JSON.parse(planText(planOf('m', { kill: 'n2' }, { protocols: ['consul'] })));
const read = (stored: object) => parsePlan(JSON.stringify(stored), 'plan.json', PLAN_CATALOG);

test("today's plan stays as it is", async () => {
  expect(await read(today)).toEqual(today);
});

test('the switches of earlier releases are dropped, and other unknown keys are refused', async () => {
  const probes = { everyMs: 100, members: 1, channels: [{ channel: 'consul', keys: 1 }] };
  const idle = { timeoutMs: 1000, baseline: { fromMs: 0, untilMs: 500, retentionMs: 0 } };
  const stored = {
    ...today,
    tracksRetention: true,
    checksRecoveries: true,
    closing: { ...today.closing, awaitsCompleteEpoch: true },
    idle: { ...idle, baseline: { ...idle.baseline, isAmongLive: true } },
    probes: { ...probes, channels: [{ ...probes.channels[0], writesOneKey: true }] },
  };
  expect(await read(stored)).toEqual({ ...today, probes, idle });
  await expect(read({ ...stored, tracksNothing: true })).rejects.toThrow('tracksNothing');
});

test.each([{ closing: 3 }, { probes: { channels: [null] } }, { channels: [{ name: 'consul', protocol: 'consul' }] }])(
  'a plan with %j is refused',
  async (damage) => {
    await expect(read({ ...today, ...damage })).rejects.toThrow(/^plan\.json: \S+ is (invalid|missing)/);
  },
);

test('a missing setting gets the value that the protocol had without it', async () => {
  const [channel] = today.channels;
  const { stateBytes, throttleReconnect: _, ...settings } = channel.settings;
  const { channels } = await read({ ...today, channels: [{ ...channel, settings }] });
  expect(channels[0]?.settings).toEqual({ ...settings, stateBytes, throttleReconnect: false });
});

test('a fault gets its origin from its ID', async () => {
  const faults = today.faults.map((fault: object) => ({ ...fault, origin: undefined }));
  const restarts = { ...today.faults[0], origin: undefined, id: 'rollout-1' };
  expect((await read({ ...today, faults })).faults).toEqual(today.faults);
  expect((await read({ ...today, faults: [restarts] })).faults[0]?.origin).toBe('rollout');
});

test('the channel of a system is marked', () => {
  const system = PLAN_CATALOG.protocols.map(({ handle: _, ...rest }) => rest).find(({ name }) => name === 'swim');
  if (system === undefined) throw new Error('no swim');
  const { channels } = completePlan({ ...today, channels: [{ name: 's', protocol: 'swim', settings: {} }] }, [system]);
  expect(channels).toEqual([
    { name: 's', protocol: 'swim', system: true, settings: settingsOf(system.settings, 'default') },
  ]);
});

test.each([
  [{}, true],
  [{ checksRecoveries: true }, false],
  [{ checksRefutation: true }, false],
  [{ loadPollEveryMs: 2000 }, false],
  [{ tracksProcesses: undefined }, false],
])('a plan of slow views with %j is one of capacity: %s', (fields, expected) => {
  expect('mayOverload' in migratePlanFields({ tracksProcesses: true, viewEveryMs: 1000, ...fields })).toBe(expected);
});
