/**
 * Each setting of a built-in protocol changes a simulated history, and `--set` refuses one that another setting makes
 * irrelevant.
 */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Setting } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { createRegistry } from '../../app/registry.ts';
import { settingAccepts } from '../../plan/check-settings.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { HistoryHash } from '../../run/store/history-hash.ts';
import { type FaultFlags, requestOf, runOnSim } from './scenario.testkit.ts';

type Values = Readonly<Record<string, unknown>>;

const CATALOG = createRegistry().catalog;

interface Scenario {
  readonly faults: FaultFlags;
  /** Other settings. */
  readonly given?: Values;
  /** The value to try, instead of half, double and the limits. */
  readonly value?: number;
  readonly request?: Partial<PlanRequest>;
}

const LOSSY: Scenario = { faults: { loss: '0.2', kill: true } };
/** Enough for most settings. */
const SCENARIOS: readonly Scenario[] = [LOSSY, { faults: { loss: '0.2', partition: true } }];
const FAILED_JOIN: Scenario = { faults: { loss: '0.6', churn: '2/s' } };
const FLOOD: Scenario = { faults: { byzantine: '1:flood' }, value: 50 };
const CHURN: Scenario = { faults: { churn: '2/s' }, request: { timeMs: 12_000 } };

/** Settings that matter only in a particular situation. */
const SPECIAL: Readonly<Record<string, Scenario>> = {
  'aggregation.entryCycles': { ...CHURN, given: { cyclesPerEpoch: 10 }, value: 1 },
  'akka.stableAfterMs': { ...LOSSY, given: { downing: 'keep-majority' } },
  'anti-entropy.tombstoneTtlMs': { faults: { 'clock-skew': '2h' }, value: 3_600_000, request: { timeMs: 12_000 } },
  'cassandra.leftExpiryMs': CHURN,
  'cassandra.localPauseMs': {
    faults: { pause: true },
    given: { phiThreshold: 3 },
    value: 600_000,
    request: { timeMs: 12_000 },
  },
  'cassandra.phiMaxIntervalMs': { faults: { partition: true }, given: { phiThreshold: 3 } },
  'cassandra.quarantineMs': CHURN,
  'consul.joinRetryMs': FAILED_JOIN,
  'hybrid.maxProbability': { ...LOSSY, value: 0.35 },
  'rumor.maxDatagramsPerRound': { ...LOSSY, request: { ratePerSecond: 200, timeMs: 2000 } },
  'rumor.maxRounds': { faults: { loss: '0.8' }, given: { k: 2 }, value: 8 },
  'rumor.peerMessagesPerSecond': FLOOD,
  'swim.joinRetryMs': FAILED_JOIN,
  'swim.peerMessagesPerSecond': FLOOD,
  'textbook/averaging.entryCycles': { faults: { loss: '0.5', pause: true }, given: { cyclesPerEpoch: 20 } },
};

function planWith(protocol: string, values: Values, { faults, request }: Scenario = LOSSY): Plan {
  const overrides = Object.entries(values).map(([key, value]) => ({ protocol, key, text: String(value) }));
  const options = { protocols: [protocol], overrides, nodes: 5, timeMs: 6000, ...request };
  return makePlan(requestOf('settings', faults, options), CATALOG);
}

/** Hashes the load phase only, since a setting could change the rest just through the time bounds. */
function behaviourOf(plan: Plan): string {
  const hash = new HistoryHash();
  const closing = { ...plan.closing, deadlineMs: 100 };
  runOnSim(
    { ...plan, closing },
    {
      record(line) {
        if ('time' in line && line.time > 0 && line.time < closing.healAtMs * 1e6) hash.add(line, JSON.stringify(line));
      },
    },
  );
  return hash.end();
}

function otherValues(setting: Setting<unknown>): unknown[] {
  const value = setting.quick ?? setting.default;
  const scaled = typeof value === 'number' ? [Math.round(value / 2), 2 * value, setting.min, setting.max] : [!value];
  const candidates = new Set(setting.values ?? [...(setting.alternatives ?? []), ...scaled]);
  return [...candidates].filter((other) => other !== value && settingAccepts(setting, other));
}

it.each([...protocols.values()].map((protocol) => [protocol.name, protocol] as const))(
  'each setting of %s changes its behaviour',
  (name, { settings }) => {
    const known = new Map<string, string | undefined>();
    const behaviourWith = (values: Values, scenario: Scenario): string | undefined => {
      const id = JSON.stringify([values, scenario]);
      try {
        if (!known.has(id)) known.set(id, behaviourOf(planWith(name, values, scenario)));
      } catch (error) {
        if (!(error instanceof UserError)) throw error;
      }
      return known.get(id);
    };
    const hasEffect = ([key, setting]: [string, Setting<unknown>]): boolean => {
      const special = SPECIAL[`${name}.${key}`];
      return (special === undefined ? SCENARIOS : [special]).some((scenario) => {
        const { given = {}, value } = scenario;
        const before = behaviourWith(given, scenario);
        const others = value === undefined ? otherValues(setting) : [value];
        return others.some((other) => {
          const after = behaviourWith({ ...given, [key]: other }, scenario);
          return before !== undefined && after !== undefined && before !== after;
        });
      });
    };
    const ignored = Object.entries<Setting<unknown>>(settings).filter((entry) => !hasEffect(entry));
    expect(ignored.map(([key]) => key)).toEqual([]);
  },
);

describe('--set refuses', () => {
  it.each<readonly [protocol: string, key: string, value: unknown, others: Values]>([
    ['akka', 'stableAfterMs', 100, {}],
    ['consul', 'awarenessMax', 8, { lhaProbe: false }],
    ['consul', 'nackShare', 0.5, { lhaProbe: false }],
    ['consul', 'nackShare', 0.5, { indirectProbes: 0 }],
    ['consul', 'scaleProbeTimeout', true, { lhaProbe: false }],
    ['consul', 'scaleProbeTimeout', true, { awarenessMax: 1 }],
    ['consul', 'confirmations', 1, { lhaSuspicion: false }],
    ['consul', 'suspicionMaxMultiplier', 9, { lhaSuspicion: false }],
    ['consul', 'suspicionMaxMultiplier', 9, { confirmations: 0 }],
  ])('%s.%s=%s with %o, and a plan that has it runs as without it', (protocol, key, value, others) => {
    expect(() => planWith(protocol, { ...others, [key]: value })).toThrow(`--set ${protocol}.${key} has no effect`);
    const plan = planWith(protocol, others);
    const channels = plan.channels.map((one) => ({ ...one, settings: { ...one.settings, [key]: value as number } }));
    expect(behaviourOf({ ...plan, channels })).toBe(behaviourOf(plan));
  });

  it.each<readonly [protocol: string, refused: Values, accepted: Values, workload: string]>([
    ['memberlist', { stateBytes: 15 }, { gossipNodes: 2 }, 'membership'],
    ['serf-library', { configuration: 'wan', gossipNodes: 3 }, { configuration: 'wan', gossipNodes: 2 }, 'membership'],
    ['memberlist', { suspicionMultiplier: 2, suspicionMaxMultiplier: 9 }, { suspicionMaxMultiplier: 9 }, 'membership'],
    ['node', { topology: 'line' }, { durable: true }, 'g-set'],
    ['node', { isolation: 'serializable' }, { topology: 'line' }, 'broadcast'],
    ['node', { durable: true }, { durable: true, isolation: 'serializable' }, 'txn-rw-register'],
  ])('%s with %o, but not with %o', (protocol, refused, accepted, workload) => {
    const scenario = { faults: {}, request: { workloads: [workload] } };
    expect(() => planWith(protocol, refused, scenario)).toThrow('has no effect');
    expect(planWith(protocol, accepted, scenario).channels[0]?.settings).toMatchObject(accepted);
  });
});
