/** Test support: `nemesis` commands drawn at random from the values that its help shows, for correct subjects. */
import type { Random } from '../../../impl/protocol.ts';
import { PARTITION_SHAPES } from '../../../nemesis/partition.ts';

/** An empty value stands for the flag alone. */
const TARGETS = ['', '', 'one', '2', '30%', 'n1,n3', 'minority', 'majority'];
const FAULTS: Readonly<Record<string, readonly string[]>> = {
  partition: ['', '', '', ...PARTITION_SHAPES],
  loss: ['0.1', '10%,5', '10% at n1,n2'],
  delay: ['100ms', '100ms,20ms'],
  duplicate: ['0.1'],
  reorder: ['0.1'],
  corrupt: ['0.1'],
  bandwidth: ['1mbit', '64kbit'],
  mtu: ['500'],
  pause: TARGETS,
  slow: TARGETS,
  cpu: ['5%', '1%'],
  'disk-full': TARGETS,
  kill: TARGETS,
  churn: ['6/min'],
  byzantine: ['1', '2', '2:withhold,replay'],
  replace: [''],
  rollout: [''],
  scale: ['+3,-2'],
  discovery: ['empty', 'late', 'stale', 'failing', 'founder'],
  'clock-skew': ['500ms', '-1h'],
  'clock-drift': ['1.1', '0.9'],
  'clock-strobe': ['500ms'],
  'timer-drift': ['1.1', '0.9'],
};
/** The faults that most commands have are drawn more often. */
const WEIGHTED = [...Object.keys(FAULTS), 'kill', 'kill', 'partition', 'partition', 'loss'];

const PROTOCOLS =
  'suite suite suite swim consul cassandra akka rumor anti-entropy push hybrid aggregation bracha consensus';
const SIMULATED = [...PROTOCOLS.split(' '), './examples/my-membership.mjs'].map(
  (name) => `--cluster sim --protocol ${name}`,
);
const REAL = [
  ...['local', 'netns', 'docker'].map((cluster) => `--cluster ${cluster}`),
  ...['serf', 'redis', 'alertmanager'].map((system) => `--system ${system}`),
];

export function randomCommand(random: Random, isReal: boolean): string[] {
  const oneOf = (values: readonly string[]): string => values[random.int(values.length)] ?? '';
  const sometimes = (probability: number, flag: string, values: readonly string[]): string[] =>
    random.next() < probability ? [flag, oneOf(values)] : [];
  const faults = [...new Set(random.sample(WEIGHTED, 1 + random.int(3)))];
  return [
    ...oneOf(isReal ? REAL : SIMULATED).split(' '),
    ...faults.flatMap((name) => [`--${name}`, oneOf(FAULTS[name] ?? [])]),
    ...sometimes(faults.includes('kill') ? 0.15 : 0, '--restart-without-state', ['']),
    ...sometimes(isReal ? 0 : 0.3, '--members', ['3', '5', '10', '20']),
    ...sometimes(isReal ? 0.6 : 0.15, '--profile', [isReal ? 'quick' : 'production']),
    ...sometimes(0.1, '--time', ['30s', '70s']),
    ...sometimes(0.05, '--fault-every', ['10s']),
  ].filter((word) => word !== '');
}
