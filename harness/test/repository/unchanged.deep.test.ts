/**
 * `test --against` leaves a repository as it was, whoever calls it and however it ends.
 * `HEARSAY_SEEDS` sets the number of draws, and runs a gate from every hook.
 */
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { git } from '../../app/subjects/project.testkit.ts';
import { IS_THOROUGH, seedCount } from '../e2e/scenario.testkit.ts';
import { asCaller, type Caller, HOOKS, startsRebase, VARIABLES } from './callers.testkit.ts';
import { type Ending, MOMENTS, runWithoutTrace, SIGNALS } from './endings.testkit.ts';
import { createWorld, LAYOUTS, type Layout, type World } from './world.testkit.ts';

const DRAWS = seedCount(3, 12);
const SEED = Number(process.env.HEARSAY_PREFIX ?? 1);

const callers = fc.oneof(
  { weight: 1, arbitrary: fc.constant<Caller>({ type: 'shell' }) },
  { weight: 5, arbitrary: fc.constantFrom(...Object.keys(HOOKS)).map((hook): Caller => ({ type: 'hook', hook })) },
  {
    weight: 4,
    arbitrary: fc
      .tuple(fc.constantFrom(...VARIABLES), fc.constantFrom('work', 'other'))
      .map(([name, of]): Caller => ({ type: 'variable', name, of })),
  },
);

const endings = fc.oneof(
  fc.constantFrom<Ending>(
    { type: 'success' },
    { type: 'closed pipe' },
    { type: 'failed build', side: 'old' },
    { type: 'failed build', side: 'new' },
  ),
  fc.record({
    type: fc.constant('signal'),
    signal: fc.constantFrom(...SIGNALS),
    isToGroup: fc.boolean(),
    after: fc.constantFrom(...MOMENTS),
    delayMs: fc.nat(250),
  }),
);

const draws = fc
  .record({ layout: fc.constantFrom(...LAYOUTS), caller: callers, ending: endings })
  // Git starts no rebase within another.
  .filter(({ layout, caller }) => !(layout === 'rebasing' && caller.type === 'hook' && startsRebase(caller.hook)));

function enterWorld(layout: Layout): World {
  const world = createWorld(layout);
  onTestFinished(world.remove);
  return world;
}

/** Each side's build saw its own commit, and had the submodule. */
function expectStamps({ base, work }: World, stderr: string): void {
  const stamps = stderr.match(/(?<=^(old|new)-stamp ).*/gm);
  const head = git(work, 'rev-parse', 'HEAD');
  expect(stamps).toEqual([base, head, head].map((commit) => `${commit} library`));
}

function allowedStatuses(ending: Ending): unknown[] {
  // With --allow-regression, only the working tree's build can fail.
  if (ending.type === 'failed build') return [ending.side === 'new' ? EXIT.invalid : EXIT.ok];
  if (ending.type !== 'signal') return [EXIT.ok];
  if (ending.signal === 'SIGKILL' || ending.signal === 'SIGQUIT') return [ending.signal, EXIT.ok];
  // Only the builds are sure to be in progress when the signal arrives.
  return ending.after.endsWith('build') ? [EXIT.interrupted] : [EXIT.interrupted, ending.signal, EXIT.ok];
}

describe.runIf(process.platform === 'linux')('test --against', async () => {
  const sample = await fc.sample(fc.noBias(draws), { seed: SEED, numRuns: DRAWS });
  test.each(sample.map((draw) => [JSON.stringify(draw), draw] as const))(
    'leaves no trace: %s',
    { tags: ['slow'] },
    async (_, draw) => {
      const world = enterWorld(draw.layout);
      await asCaller(draw.caller, world, async (environment) => {
        const args = ['--against', 'base', '--runs', '2', '--max-runs', '2', '--allow-regression'];
        const { status, stdout, stderr } = await runWithoutTrace(world, environment, draw.ending, args);
        expect(allowedStatuses(draw.ending), stderr).toContain(status);
        if (draw.ending.type !== 'success') return;
        expect(stdout).toContain('against base');
        expectStamps(world, stderr);
      });
    },
  );

  const gates: [string, Layout, Caller][] = [
    ['pre-commit', 'plain', { type: 'hook', hook: 'pre-commit' }],
    ['a shell with GIT_DIR', 'plain', { type: 'variable', name: 'GIT_DIR', of: 'work' }],
    ['a shell with hooks from git -c', 'plain', { type: 'variable', name: 'GIT_CONFIG_PARAMETERS', of: 'work' }],
    ['pre-push', 'submodule', { type: 'hook', hook: 'pre-push' }],
    ['pre-commit of commit --all', 'plain', { type: 'hook', hook: 'pre-commit of commit --all' }],
    ...Object.keys(HOOKS).map((hook): [string, Layout, Caller] => [hook, 'linked worktree', { type: 'hook', hook }]),
  ];
  test.each(IS_THOROUGH ? gates : gates.slice(0, 1))('catches a regression from %s (%s)', async (_, layout, caller) => {
    const world = enterWorld(layout);
    await asCaller(caller, world, async (environment) => {
      const args = ['--against', 'base', '--runs', '7', '--json'];
      const { status, stdout, stderr } = await runWithoutTrace(world, environment, { type: 'success' }, args);
      expect(status, stderr).toBe(EXIT.slo);
      const worse = expect.objectContaining({ name: expect.stringContaining('detection_ms'), status: 'worse' });
      expect(JSON.parse(stdout).scenarios[0].changes).toContainEqual(worse);
      expectStamps(world, stderr);
    });
  });
});
