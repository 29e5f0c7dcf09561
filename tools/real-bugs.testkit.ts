/** Measures the release gate on real, fixed bugs. `real-bugs/README.md` explains the steps and the options. */
import { copyFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { SUITE_FILE } from '../harness/gates/suite/suite.ts';
import { type Bug, readBugs } from './real-bugs/bugs.testkit.ts';
import { install, writeProject } from './real-bugs/install.testkit.ts';
import { commitAll, runStep } from './real-bugs/steps.testkit.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    cli: { type: 'string', default: 'dist/cli.js' },
    half: { type: 'string', default: 'open' },
    only: { type: 'string', default: '' },
    out: { type: 'string', default: join(homedir(), '.cache/hearsay-real-bugs') },
    label: { type: 'string', default: 'current' },
    seed: { type: 'string', default: '1' },
    'file-of': { type: 'string' },
    'init-args': { type: 'string', default: '' },
    'test-args': { type: 'string', default: '' },
  },
});
const steps = z.array(z.enum(['init', 'test', 'gate', 'identical'])).parse(positionals);
const out = resolve(options.out);
const words = (text: string): string[] => text.match(/\S+/g) ?? [];

async function build(bug: Bug) {
  const fixed = await install(bug, 'fixed', join(out, 'releases'));
  const buggy = await install(bug, 'buggy', join(out, 'releases'));
  return { fixed, buggy };
}

async function measure(bug: Bug): Promise<void> {
  const { fixed, buggy } = await build(bug);
  const results = join(out, 'results', options.label);
  const directory = join(results, options.half, bug.id);
  const project = join(directory, 'project');
  const run = async (name: string, args: readonly string[]): Promise<void> => {
    const result = await runStep(resolve(options.cli), args, project, join(directory, name));
    console.log(JSON.stringify({ bug: bug.id, step: name, ...result }));
  };
  writeProject(project, bug, fixed);
  await commitAll(project);
  const init = ['init', '--system', `./${bug.project}/adapter.mjs`, '--seed', 'init', ...words(options['init-args'])];
  if (options['file-of'] === undefined) await run('init', init);
  else copyFileSync(join(results, 'open', options['file-of'], 'project', SUITE_FILE), join(project, SUITE_FILE));
  await commitAll(project);
  for (const step of steps.filter((each) => each !== 'init')) {
    writeProject(project, bug, step === 'gate' ? buggy : fixed);
    const against = step === 'test' ? [] : ['--against', 'HEAD'];
    const extra = words(options['test-args']);
    const name = [step, options.seed, ...extra].join('-').replace(/\W+/g, '-');
    await run(name, ['test', ...extra, ...against, '--seed', options.seed]);
  }
}

for (const bug of readBugs(options.half)) {
  if (!new RegExp(options.only).test(bug.id)) continue;
  try {
    if (steps.length > 0) {
      await measure(bug);
      continue;
    }
    for (const [side, release] of Object.entries(await build(bug)))
      writeProject(join(out, 'builds', bug.id, side), bug, release);
    console.log(`${bug.id}: built`);
  } catch (error) {
    console.error(`${bug.id}: ${error}`);
    process.exitCode = 1;
  }
}
