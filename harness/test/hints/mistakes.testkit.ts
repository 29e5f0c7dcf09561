/** Valid scenarios, and seeded mistakes in one of their keys or values. */
import type { Random } from '../../../impl/protocol.ts';

export type Mapping = Record<string, unknown>;

const CRASH = { steps: [{ kill: 'one', for: '3s', as: 'victim' }, 'check', { sleep: '3s' }] };

const STEPS: readonly unknown[][] = [
  [{ kill: 'n1,n2', for: '2s' }, 'check'],
  [{ kill: 'one', as: 'victim' }, { until: 'detected', within: '1m30s', onTimeout: 'fail' }, { heal: 'victim' }],
  [{ partition: 'minority', transport: 'udp' }, { sleep: '1s..3s' }, 'heal'],
  [{ loss: '10%', from: 'n1', to: '2', for: '500ms' }],
  [{ delay: '50ms', between: ['n1', 'n2'], for: '2s' }],
  [{ pause: 'one except n1', for: '1s' }],
  [{ stop: '30%', grace: '2s', restartWithoutState: true, for: '1s' }],
  [{ clockSkew: '500ms', at: 'one', for: '1s' }],
  [{ add: '2', as: 'guests' }, { remove: 'guests' }],
  [{ repeat: '3', steps: [{ restart: 'one' }, { until: 'ready', of: 'all' }] }],
  [{ churn: '30/min', for: '1m30s' }],
];

const SLOS: readonly Mapping[] = [
  { convergence_ms: '< 2s in 95% of recoveries' },
  { recovery_ms: ['< 2s in 90% of recoveries', '< 1m30s in 99% of recoveries'] },
  { 'detection_ms.p99': '< 4s over all runs' },
  { 'after:kill/convergence_ms.max': '< 5s in 9 of 10 runs' },
  { 'after:victim/bytes_per_member_second': '< 20 kB/s' },
  { 'swim/false_deaths_per_member_hour': '<= 1/h' },
  { operations_info_share: '< 5 %', unknown_runs: '<= 1' },
];

const OPTIONS: readonly Mapping[] = [
  { members: 5, time: '30s', rate: '5/s', profile: 'quick' },
  { kill: 'one', faultEvery: '10s', restartWithoutState: true },
  { partition: 'halves', loss: '10%', delay: '50ms,20ms' },
  { regions: 'us:3,eu:2', rtt: '80ms', uplink: '10mbit' },
  { rollout: 'min-ready=2s', grace: '5s', workload: 'membership' },
  { kill: 'n2', secondFault: 'same', vary: 'duration' },
  { pause: 'minority', clockSkew: '500ms', bandwidth: '1mbit' },
];

export const SCENARIOS: readonly Mapping[] = [
  ...STEPS.map((steps) => ({ steps })),
  ...SLOS.map((slo) => ({ ...CRASH, slo })),
  ...OPTIONS,
];

/** What a user of another tool might write. */
const SYNONYMS: Readonly<Record<string, string>> = {
  heal: 'recover',
  sleep: 'wait',
  until: 'wait',
  kill: 'crash',
  partition: 'isolate',
  for: 'duration',
  time: 'duration',
  within: 'timeout',
  at: 'target',
  repeat: 'loop',
};
const RANGES = ['n1..n3', 'n1–n3', 'n1-n3', 'n2..4'];
const VALUES = ['n99', 'leader', 'half', '0', '-1', '5', '200%', '2 secs', '1m30', '99h', '0s'];

function misspelt(text: string, random: Random): string {
  const at = random.int(text.length);
  const forms = [
    text.slice(0, at) + text.slice(at + 1),
    text.slice(0, at + 1) + text.slice(at),
    `${text.slice(0, at)}x${text.slice(at + 1)}`,
  ];
  return forms[random.int(forms.length)] || 'x';
}

function wrongValue(value: unknown, random: Random): unknown {
  const text = String(value);
  const forms = [
    misspelt(text, random),
    text.replace(/(?<=\d) ?[a-z%][a-zB/]*/, ''),
    text.replace(/recoveries|runs/, 'cases').replace(/^<=? /, ''),
    text.replace(/ (in|over) .*/, ''),
    VALUES[random.int(VALUES.length)],
    // In a duration, a range of members would be two mistakes.
    /^(n\d|one|minority)/.test(text) ? RANGES[random.int(RANGES.length)] : text,
    random.int(20),
  ].filter((form) => form !== text);
  return forms[random.int(forms.length)];
}

export interface Mistake {
  readonly scenario: Mapping;
  /** The mapping or list within `scenario` that has the mistake, and its key or index there. */
  readonly path: readonly string[];
  readonly key: string;
  readonly isInKey: boolean;
}

export const holderOf = (scenario: Mapping, path: readonly string[]): Mapping =>
  path.reduce((outer, key) => outer[key] as Mapping, scenario);

function leavesIn(value: unknown, path: readonly string[]): (readonly string[])[] {
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([key, inner]) => leavesIn(inner, [...path, key]));
}

export function rename(holder: Mapping, from: string, to: string): void {
  const entries = Object.entries(holder);
  for (const [key] of entries) delete holder[key];
  for (const [key, value] of entries) holder[key === from ? to : key] = value;
}

export function mistakeIn(valid: Mapping, random: Random): Mistake {
  const scenario = structuredClone(valid);
  // Another name for a step would also make the steps that use it wrong.
  const leaves = leavesIn(scenario, []).filter((path) =>
    'slo' in scenario ? path[0] === 'slo' : path.at(-1) !== 'as',
  );
  const leaf = leaves[random.int(leaves.length)] ?? [];
  const [path, key] = [leaf.slice(0, -1), leaf.at(-1) ?? ''];
  const holder = holderOf(scenario, path);
  if (Array.isArray(holder) || random.int(3) > 0) {
    const synonym = path.at(-1) === 'steps' && random.int(2) === 0 ? SYNONYMS[String(holder[key])] : undefined;
    holder[key] = synonym ?? wrongValue(holder[key], random);
    return { scenario, path, key, isInKey: false };
  }
  const ofSlo = [key.replace(/\.\w+$/, ''), `${key}.p99`, `idle/${key}`];
  const other = path[0] === 'slo' ? ofSlo[random.int(ofSlo.length)] : SYNONYMS[key];
  // No typo in a word of two letters says which was meant.
  const wrong =
    (key.length < 3 || random.int(2) === 0 ? other : undefined) ?? (key.length < 3 ? 'port' : misspelt(key, random));
  rename(holder, key, wrong);
  return { scenario, path, key: wrong, isInKey: true };
}
