/** Runs random schedules on correct subjects, and lists each run that is not valid. */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Traffic } from '../domain/facts/traffic.ts';
import type { Run, Step } from '../harness/library/types.ts';
import { runOnSim } from '../harness/test/e2e/scenario.testkit.ts';
import { planOfSteps, randomSteps } from '../harness/test/steps/steps.testkit.ts';
import { protocols } from '../impl/registry.ts';
import { SUITE } from '../impl/suite.ts';

type Transport = 'tcp' | 'udp';

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    seed: text,
    first: text,
    runs: text,
    system: text,
    profile: text,
    roles: text,
    transports: text,
    out: text,
    elastic: { type: 'boolean' },
    mild: { type: 'boolean' },
  },
});
const { system, profile, out, elastic: isElastic = system === undefined } = values;
const subjects = [
  SUITE,
  ...[...protocols.keys()].filter((name) => !name.startsWith('textbook/')).map((name) => [name]),
];
const { run }: { run: Run } = await import(new URL('../entry/index.js', import.meta.url).href);

/** Returns the transports over which these protocols send messages around a partition. */
function transportsOf(names: readonly string[]): Transport[] {
  const traffic = new Traffic();
  const plan = planOfSteps([{ partition: 'one', for: '30s' }], { protocols: names });
  runOnSim(plan, { record: (line) => line.type === 'traffic' && traffic.add(line) });
  return (['tcp', 'udp'] as const).filter((transport) => traffic.transports[transport] > 0);
}

const MILD: readonly Step[] = [{ loss: '1%' }, { delay: '5ms' }, { loss: '5%' }, { duplicate: '10%' }];

/** The cluster must recover from a partition while the mild fault goes on. */
const underMildFault = (index: number): Step[] => [
  MILD[index % MILD.length] ?? 'heal',
  { partition: 'one', for: '2s..5s' },
  { sleep: '45s' },
  { pause: 'one', for: '1s' },
  'heal',
  'check',
];

const used = system === undefined ? subjects.map(transportsOf) : [];
const given = (values.transports?.split(',') ?? ['tcp', 'udp']) as Transport[];
const counts = { valid: 0, unknown: 0, invalid: 0 };

for (let index = Number(values.first ?? 1); index <= Number(values.runs ?? 500); index++) {
  const seed = `${values.seed ?? 'steps'}-${index}`;
  const subject = subjects[index % subjects.length] ?? SUITE;
  const hasViews = system !== undefined || subject.some((name) => protocols.get(name)?.role === 'membership');
  const transports = used[index % subjects.length] ?? given;
  const drawn = randomSteps(seed, { roles: values.roles?.split(',') ?? [], transports, isElastic, hasViews });
  const steps = values.mild ? [...underMildFault(index), ...drawn] : drawn;
  const { properties } =
    system === undefined
      ? runOnSim(planOfSteps(steps, { seed, protocols: subject, nodes: 5 + (index % 3) }))
      : await run({ system, profile: profile as 'quick', members: 5, steps, seed, out: out && join(out, seed) });
  const failed = properties.filter(({ verdict }) => verdict === 'invalid' || verdict === 'unknown');
  counts[failed.some(({ verdict }) => verdict === 'invalid') ? 'invalid' : failed.length > 0 ? 'unknown' : 'valid']++;
  for (const { name, verdict, reason } of failed)
    console.log(`${seed} ${system ?? subject}: ${verdict} ${name}: ${reason}`);
  if (failed.some(({ verdict }) => verdict === 'invalid')) console.log(`  steps: ${JSON.stringify(steps)}`);
}
console.table([counts]);
process.exitCode = Number(counts.invalid > 0);
