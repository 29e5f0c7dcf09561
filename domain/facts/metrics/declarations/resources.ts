import { MAX_POINTS, type UsageField } from '../../usage.ts';
import { type MetricSpec, number } from '../declaration.ts';

export const MIN_GROWTH_SECONDS = 8;
/** A rate of growth needs a sample at each end of three parts. */
export const MIN_SAMPLES = 4;

const RESOLUTION = `a member is sampled about once a second, so a shorter peak can be missed. Beyond ${MAX_POINTS} samples of a process, neighbours are merged into their lowest and highest value. The simulator measures no resources`;
const SCOPES = 'A scope selects as for `bytes_per_member_second`';
const SPANS =
  'Over the spans between consecutive `usage` lines of one process that end within the load, and throughout which the member was up, not paused, ' +
  `and neither leaving nor being killed. ${SCOPES}`;
const RATE =
  'The floor at a line is the lowest value of that line and all later ones. Of the lines 0 to n, take those at n/3, 2n/3 (both rounded) and n: ' +
  'the rate is the lower of the two slopes between their floors';

function resource(
  field: UsageField,
  name: string,
  unit: MetricSpec['unit'],
  { least, isLevel, ...texts }: Pick<MetricSpec, 'title' | 'doc' | 'sample'> & { least: number; isLevel?: true },
): MetricSpec {
  return number(name, unit, isLevel || field === 'cpuMs' ? ['during', 'step', 'phase', 'group'] : [], {
    ...texts,
    resource: field,
    resolution: { text: RESOLUTION, relative: 0.1 },
    compared: [{ least, mayLackBaseline: true, ...(!isLevel && { dependsOnSpeed: true, dependsOnPace: true }) }],
  });
}

export const CPU = resource('cpuMs', 'cpu_cores', 'cores', {
  title: 'CPU',
  doc: 'CPU time per second of a running member during the load, as the mean of all members.',
  sample: `the rise of \`cpuMs\` above its highest earlier value, divided by the total duration of the spans. ${SPANS}`,
  least: 0.02,
});

export const BUSIEST_CPU = resource('cpuMs', 'busiest_cpu_cores', 'cores', {
  title: 'CPU of the busiest member',
  doc: 'CPU time per second of the member with the highest mean.',
  sample: `as \`${CPU.name}\`, for each member whose spans last at least half as long as those of any other`,
  least: 0.02,
});

/** A resource that a process holds, as opposed to CPU time, which it uses up. */
export interface HeldResource {
  readonly field: UsageField;
  readonly level: MetricSpec;
  readonly growth: MetricSpec;
  /** `samplesBefore` are needed before the first fault. Of those after the faults, the `lastSamples` count. */
  readonly retained?: { readonly spec: MetricSpec; readonly samplesBefore: number; readonly lastSamples: number };
}

/** `least` are the smallest changes that count. */
function held(
  field: UsageField,
  title: string,
  [name, growthName]: readonly [level: string, growth: string],
  least: { readonly level: number; readonly growth: number; readonly retained?: number },
  samplesBefore = MIN_SAMPLES,
): HeldResource {
  const [unit, rateUnit] = field === 'openFiles' ? (['count', '1/s'] as const) : (['bytes', 'bytes/s'] as const);
  const level = resource(field, name, unit, {
    title,
    doc: `The most ${title} that a member had during the load.`,
    sample: `the highest \`${field}\` in a \`usage\` line up to the end of the load. ${SCOPES}`,
    least: least.level,
    isLevel: true,
  });
  const growth = resource(field, growthName, rateUnit, {
    title: `growth of ${title}`,
    doc: `Steady growth of ${title} during the load, in the process where it is fastest.`,
    sample:
      `the highest rate of \`${field}\` of any process, over its \`usage\` lines up to the end of the load. Pauses are left out, with their time. ${RATE}. ` +
      `A process counts if it has ${MIN_SAMPLES} such lines, which span ${MIN_GROWTH_SECONDS} s and half as long as those of any other`,
    least: least.growth,
  });
  if (least.retained === undefined) return { field, level, growth };
  // Sockets can leak when peers reconnect, long after a fault has ended. A heap needs all samples to show its floor.
  const lastSamples = field === 'openFiles' ? MIN_SAMPLES : Number.POSITIVE_INFINITY;
  const spec = resource(field, `retained_${name}`, unit, {
    title: `retained ${title}`,
    doc: `The most ${title} that a process took during the faults, and had not given back by the end of the run.`,
    sample:
      `the lowest \`${field}\` of a process after the end of the last fault (for open files, in its last ${MIN_SAMPLES} lines), less its highest before the first fault, and less its steady growth ` +
      'from the last line before the faults to the first of them with that lowest value; at least 0. That growth has the higher of the rates before and after the faults. ' +
      `${RATE}. A process counts if it has ${samplesBefore} \`usage\` lines before the faults and ${MIN_SAMPLES} after them`,
    least: least.retained,
  });
  return { field, level, growth, retained: { spec, samplesBefore, lastSamples } };
}

/** In its first seconds, a runtime still sizes its heap and compiles code. */
const WARM_UP_SAMPLES = 8;

export const MEMORY = held(
  'memoryBytes',
  'memory',
  ['memory_bytes', 'memory_growth_bytes_per_second'],
  { level: 10e6, growth: 100e3, retained: 10e6 },
  WARM_UP_SAMPLES,
);

export const HELD_RESOURCES: readonly HeldResource[] = [
  MEMORY,
  held('openFiles', 'open files', ['open_files', 'open_files_growth_per_second'], {
    level: 10,
    growth: 0.3,
    retained: 5,
  }),
  held('diskBytes', 'disk space', ['disk_bytes', 'disk_growth_bytes_per_second'], { level: 1e6, growth: 3e3 }),
];

export const RESOURCE_METRICS: readonly MetricSpec[] = [
  CPU,
  BUSIEST_CPU,
  ...HELD_RESOURCES.flatMap(({ level, growth, retained }) => [level, growth, ...(retained ? [retained.spec] : [])]),
];
