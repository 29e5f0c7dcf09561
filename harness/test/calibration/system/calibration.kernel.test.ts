/** Through an adapter, every metric agrees with the service's own event log. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'vitest';
import { metricSpec } from '../../../../domain/facts/metrics/catalogue.ts';
import { planText } from '../../../../domain/model/plan.ts';
import { type Reading, readMetric } from '../../../../domain/model/results/measurements.ts';
import { SystemTestRunner } from '../../../adapters/driver/system-runs.testkit.ts';
import { samplePlan } from '../../../app/options/plan-from-options.ts';
import { whySystemCannotRun } from '../../../clusters/netns/requirements.testkit.ts';
import { resolveOptions } from '../../../library/resolve-options.ts';
import { watchHostLoad } from '../../e2e/host-load.testkit.ts';
import { retryIfOverloaded } from '../../e2e/overload.testkit.ts';
import { metricOf } from '../calibration.testkit.ts';
import { PROTOCOL_ONLY, SYSTEM_CALIBRATIONS, type SystemCalibration } from './cases.testkit.ts';
import { PROPAGATION, VISIBLE_PROPAGATION } from './data.testkit.ts';
import { EventLog, type Range } from './event-log.testkit.ts';

const ROUNDING = 0.001;

const rangeOf = (truth: number | Range): Range => (typeof truth === 'number' ? [truth, truth] : truth);

/**
 * Whether a reading is within the declared resolution of the truth. Each end of a time may also be `lateMs` off, the
 * longest wait for a CPU.
 */
function agrees(name: string, reading: Reading | undefined, [low, high]: Range, log: EventLog): boolean {
  if (reading === undefined) return false;
  if (reading.high === Infinity) return high === Infinity;
  if (low === Infinity) return false;
  const lateMs = Math.max(...log.lines('traffic').map((line) => (line.lateMs ?? 0) + (line.programLateMs ?? 0)));
  const spec = metricSpec(metricOf(name));
  const { absolute = 0, relative = 0 } = spec?.resolution ?? {};
  const isTime = spec?.unit === 'ms';
  const resolution = ROUNDING + absolute + relative * low + (isTime ? 2 * lateMs : 0);
  // These come with bounds, which must hold however busy the host is.
  const margin = isTime && (name in PROPAGATION || name.startsWith('after:load/')) ? log.errorMs : resolution;
  const [earliest, latest] = rangeOf(VISIBLE_PROPAGATION[name]?.(log) ?? 0);
  const isNarrow = !isTime || reading.high - reading.low <= latest - earliest + 2 * resolution + 0.1 * low;
  return reading.low - margin <= high && low <= reading.high + margin && isNarrow;
}

async function calibrate({ flags, steps, isFlawed, truths }: SystemCalibration) {
  const runs = await SystemTestRunner.create();
  try {
    const adapter = join(runs.root, 'adapter.mjs');
    const [source, logs] = [new URL('./adapter.mjs', import.meta.url), runs.root].map((text) => JSON.stringify(text));
    writeFileSync(adapter, `import { adapterOf } from ${source};\nexport default adapterOf(${logs}, ${isFlawed});\n`);
    const plan = steps === undefined ? [] : [join(runs.root, 'steps.json')];
    for (const path of plan) {
      const { subject, request } = await resolveOptions({ system: adapter, steps });
      writeFileSync(path, planText(await samplePlan(subject, request.planning)));
    }
    const { verdict, lines } = await runs.run('--system', adapter, '--cluster', 'netns', ...flags, ...plan);
    const log = new EventLog(runs.root, lines);
    const rows = Object.entries(truths).map(([name, truthOf]) => {
      const [truth, reading] = [truthOf(log), readMetric(verdict, name)];
      const isRight = agrees(name, reading, rangeOf(truth), log);
      return { isRight, text: `${name}: logged ${truth}, measured ${reading?.low} to ${reading?.high}` };
    });
    return { ...verdict, errors: rows.flatMap(({ isRight, text }) => (isRight ? [] : text)) };
  } finally {
    await runs.end();
  }
}

/** More would overload two cores by themselves, and their runs would be repeated. */
const AT_ONCE = 3;
const ROUNDS = [...Map.groupBy(SYSTEM_CALIBRATIONS, (_, index) => 1 + Math.floor(index / AT_ONCE))];

describe.skipIf(await whySystemCannotRun('node', 'install Node.js')).for(ROUNDS)(
  'the reference service, round %i,',
  ([, calibrations]) => {
    it.concurrent.for(calibrations)('is measured as it logged, with the flags $flags', async (calibration, context) => {
      const { expect } = context;
      const skipIfOverloaded = watchHostLoad(context);
      const { errors, metrics } = await retryIfOverloaded(
        () => calibrate(calibration),
        (result) => result.errors.length === 0,
      );
      // On an overloaded host, a request can time out before the service has logged it.
      skipIfOverloaded(errors.length > 0);
      expect(errors, errors.join('; ')).toEqual([]);
      expect(Object.keys(metrics).filter((key) => metricOf(key) in PROTOCOL_ONLY)).toEqual([]);
    });
  },
);
