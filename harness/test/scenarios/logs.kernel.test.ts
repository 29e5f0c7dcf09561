// @module-tag slow
/** A gate compares the logs of real processes, through a custom adapter. */
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { hearsay } from '../adoption/adoption.testkit.ts';

const system = fileURLToPath(new URL('adapter.mjs', import.meta.url));

describe.skipIf((await netnsSkipReason('root')) !== undefined)('a gate', { timeout: 900_000 }, () => {
  test.for([
    ['logged-error', 3, '| ERROR the clean-up task has ended: TypeError: no entry for'],
    ['reworded', 0, 'reworded error "peer was unreachable"'],
  ] as const)('of the build %s exits with %i, and quotes the line', async ([flaw, exitCode, text]) => {
    enterProject({});
    const builds = ['--system', system, '--set', `bus.flaw=${flaw}`, '--against', 'bus.flaw=none'];
    const runs = ['--workload', 'membership', '--kill', 'one', '--runs', '6', '--seed', '2'];
    const { code, output } = await hearsay('nemesis', ...builds, ...runs);
    expect([code, output]).toEqual([exitCode, expect.stringContaining(text)]);
  });
});
