/**
 * Simulates again what validation-data.ts stores about the models. If a model has changed, update the figures there and
 * in the manual.
 */
// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, assert, expect, test } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { median } from '../../../util/statistics.ts';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { type CapacityEstimate, DETECTION, Estimates, MEAN, PEAK } from '../../capacity/estimates.ts';
import { TOLERANCES } from '../../capacity/metric-kinds.ts';
import { requestOf } from '../../capacity/options.ts';
import { simulateCapacity } from '../../capacity/simulated-runs.ts';
import { type Aspect, type Comparison, MODELS } from '../../capacity/validation-data.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { callCli } from '../call-cli.testkit.ts';
import {
  CRASH,
  LOSS_AND_PARTITION,
  runScenario,
  SYSTEM_MODELS,
  scenarioPlan,
  simulatedSide,
  streamScenario,
} from './capacity-scenarios.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-capacity-validation-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Seeds are fixed, so this only allows for rounding and for changes too small to matter. */
const MAX_DRIFT = 0.05;
const BYTES = 'bytes_per_member_second';

type Measure = (aspect: Aspect) => Promise<number | undefined>;

const outputs = new Map<string, Promise<string>>();
async function jsonOf(command: string) {
  const output = outputs.getOrInsertComputed(command, async () => {
    const { code, stdout, stderr } = await callCli(
      ...command.split(' '),
      '--json',
      '--out',
      mkdtempSync(join(root, 'out-')),
    );
    expect([0, 2], stderr).toContain(code);
    return stdout;
  });
  return JSON.parse(await output);
}

const FIGURES: { [aspect in Aspect]?: string } = {
  'mean bandwidth': MEAN.sent,
  peak: PEAK.sent,
  'failure detection': DETECTION,
};

function capacity(flags: string, members: number): Measure {
  return async (aspect) => {
    const answers: CapacityEstimate[] = (await jsonOf(`capacity ${flags}`)).answers;
    return answers.find((each) => each.members === members && each.figure === FIGURES[aspect])?.value;
  };
}

const LABELS: { [aspect in Aspect]?: string } = { 'mean bandwidth': 'bandwidth per member' };

/** The model's side of `capacity --validate`. */
function validate(system: string, members: number, ...changes: SettingOverride[]): Measure {
  const model = SYSTEM_MODELS[system];
  assert(model);
  const side = simulatedSide({ ...model, overrides: [...model.overrides, ...changes] });
  const scenarios = [CRASH, ...(model.streamsGossip ? [streamScenario(members)] : []), ...LOSS_AND_PARTITION];
  return async (aspect) => {
    // Serf's bandwidth is the sum of UDP and TCP, which have a scenario each.
    let total: number | undefined;
    for (const scenario of scenarios) {
      const metric = scenario.metrics.find(({ label }) => label.includes(LABELS[aspect] ?? aspect));
      if (metric === undefined) continue;
      const runs = await Promise.all(
        Array.from({ length: 30 }, (_, run) =>
          runScenario(scenario, side, scenarioPlan(scenario, side, members, '1', run)),
        ),
      );
      total = (total ?? 0) + median(runs.map(metric.read));
    }
    return total;
  };
}

const CONSUL = '--protocol consul --loss 2%';
const consulAt = (members: number): Measure => capacity(`${CONSUL} --members 150,300,500 --seed 1`, members);
const RAPID =
  'nemesis --cluster sim --protocol consul --profile production --members 1001 --kill 10 --time 100s --set consul.stateBytes=15 --seed 1';

/** Reads the fit itself, since `capacity` declines it. */
const aggregationFit: Measure = async () => {
  const request = requestOf({ protocol: ['aggregation'], members: [150], runs: 2 }, '1');
  const runs = await simulateCapacity(request, builtinProtocols(), { skipsRestart: true });
  return new Estimates(runs, () => undefined).growth(MEAN.sent)?.at(150).value;
};

/** By model and reference. */
const SOURCES: Readonly<Record<string, Readonly<Record<string, Measure>>>> = {
  consul: {
    'Serf 0.11.0, 10 members': validate('serf', 10),
    'Serf 0.11.0, 48 members, on the wire': capacity(
      '--protocol consul --set consul.stateBytes=15 --members 48 --runs 3 --seed 1',
      48,
    ),
    'Consul 1.14.11, 5 members, UDP only': validate('consul', 5),
    'Consul 1.14.11, 5 members': validate('consul', 5),
    'Consul 1.14.11, 5 members, 30 % loss, busy host': validate('consul', 5),
    'memberlist, 1,000 members (Rapid paper)': async () => readMetric(await jsonOf(RAPID), BYTES)?.value,
    'a simulation of 150 members': consulAt(150),
    'a simulation of 300 members': consulAt(300),
    'a simulation of 500 members': consulAt(500),
  },
  aggregation: { 'a simulation of 150 members': aggregationFit },
  cassandra: { 'Cassandra, 5 members': validate('cassandra', 5) },
  akka: { 'Pekko, 5 members': validate('pekko', 5) },
};

/** Returns the figures that differ from today's, or have no source. */
async function staleOf(stored: readonly Comparison[], sources: Readonly<Record<string, Measure>> = {}) {
  const stale = [];
  for (const { aspect, reference, hearsay } of stored) {
    const today = (await sources[reference]?.(aspect)) ?? Number.NaN;
    if (!(Math.abs(today - hearsay) <= MAX_DRIFT * hearsay)) stale.push({ aspect, reference, hearsay, today });
  }
  return stale;
}

test.each(Object.entries(MODELS))(
  'the stored figures of %s are those of its model',
  async (name, { model = [], fit = [] }) => {
    expect(await staleOf([...model, ...fit], SOURCES[name])).toEqual([]);
  },
);

test('a model that probes less often no longer fits its stored figures', async () => {
  const reference = 'Serf 0.11.0, 10 members';
  const changed = validate('serf', 10, { protocol: 'consul', key: 'probeIntervalMs', text: '1200' });
  const stored = MODELS.consul?.model?.filter((row) => row.reference === reference) ?? [];
  const stale = await staleOf(stored, { [reference]: changed });
  expect(stale.map(({ aspect }) => aspect)).toEqual(expect.arrayContaining(['mean bandwidth', 'failure detection']));
});

// Peaks of `--exact --runs 1 --seed 11`, which are too slow to repeat. large.deep.test.ts repeats a smaller one.
test.each([
  [150, 63_900],
  [300, 125_000],
  [500, 207_000],
])("consul's peak at %i members is near that of a full simulation, %i B/s", async (members, full) => {
  const peak = await consulAt(members)('peak');
  expect(peak).toBeGreaterThan(TOLERANCES.peak[0] * full);
  expect(peak).toBeLessThan(TOLERANCES.peak[1] * full);
});
