/**
 * `npm run -s tool -- decisive` runs random `nemesis` commands on correct subjects, and counts those that exit with 0
 * and have checked what their faults are for. It also follows each `--time` that a warning suggests. `--cli FILE`
 * measures another version of hearsay.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { propertiesTestedBy } from '../domain/model/claims/tested-properties.ts';
import type { Plan } from '../domain/model/plan.ts';
import { isExempt } from '../domain/model/results/verdict-display.ts';
import type { RunVerdict } from '../domain/model/verdict.ts';
import { randomCommand } from '../harness/test/e2e/random-commands.testkit.ts';
import { EXIT } from '../util/exit-codes.ts';
import { percent } from '../util/format.ts';
import { split } from '../util/rng.ts';

const { values: options } = parseArgs({
  options: {
    count: { type: 'string', default: '300' },
    seed: { type: 'string', default: '1' },
    cli: { type: 'string', default: 'dist/cli.js' },
    real: { type: 'boolean', default: false },
  },
});
const print = (line: string) => process.stdout.write(`${line}\n`);
const nemesis = (...args: string[]) => execa(process.execPath, [options.cli, 'nemesis', ...args], { reject: false });

/** Describes each property that failed, or that the faults are for and that was not checked at any time. */
function gapsOf({ properties }: RunVerdict, { faults }: Plan): string[] {
  const tested = new Set(faults.flatMap(propertiesTestedBy));
  const held = new Set(
    properties.flatMap(({ verdict, channel, name }) => (verdict === 'valid' ? `${channel}/${name}` : [])),
  );
  return properties.flatMap(({ verdict, channel, name, reason, isOpen, exemptions }) => {
    // The entries were counted, and the system has no retention time to check them against.
    if (name === 'ghosts' && verdict === 'not-applicable' && reason.includes('does not remove them by itself'))
      return [];
    const isGap = verdict !== 'not-applicable' || isOpen === true || (tested.has(name) && isExempt({ exemptions }));
    return isGap && !held.has(`${channel}/${name}`) ? `${channel ?? 'harness'}/${name} is ${verdict}: ${reason}` : [];
  });
}

const counts = { refused: 0, decisive: 0, indecisive: 0, suggested: 0, worked: 0 };

async function followAdvice(args: readonly string[], stderr: string): Promise<void> {
  for (const [, topic, time = '', isAlone] of stderr.matchAll(/^(warning: \S+).*use --time (\w+)( without)?/gm)) {
    const replaced = ['--time', ...(isAlone ? ['--fault-every'] : [])];
    const kept = args.filter((word, index) => !replaced.includes(word) && !replaced.includes(args[index - 1] ?? ''));
    const again = await nemesis(...kept, '--time', time, '--plan-only');
    counts.suggested++;
    if (again.exitCode === EXIT.ok && !again.stderr.includes(`${topic} `)) counts.worked++;
    else print(`--time ${time} does not help: ${args.join(' ')}`);
  }
}

for (let index = 1; index <= Number(options.count); index++) {
  const seed = `${options.seed}-${index}`;
  const args = [...randomCommand(split(seed, 'command'), options.real), '--seed', seed];
  const out = mkdtempSync(join(tmpdir(), 'hearsay-decisive-'));
  try {
    const { exitCode, stdout, stderr } = await nemesis(...args, '--json', '--out', join(out, 'run'));
    const readPlan = (): Plan => JSON.parse(readFileSync(join(out, 'run', 'plan.json'), 'utf8'));
    const gaps = stdout === '' ? stderr.split('\n').slice(-1) : gapsOf(JSON.parse(stdout), readPlan());
    const outcome =
      exitCode === EXIT.usage ? 'refused' : exitCode === EXIT.ok && gaps.length === 0 ? 'decisive' : 'indecisive';
    counts[outcome]++;
    if (outcome !== 'decisive') print([`${outcome}, exit code ${exitCode}: ${args.join(' ')}`, ...gaps].join('\n  '));
    await followAdvice(args, stderr);
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}
const accepted = counts.decisive + counts.indecisive;
print(
  `${counts.refused} refused; ${counts.decisive} of ${accepted} accepted commands were decisive (${percent(counts.decisive / accepted)})`,
);
print(`${counts.worked} of ${counts.suggested} suggested values of --time worked`);
