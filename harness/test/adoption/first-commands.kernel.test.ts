/** `doctor`, `init` and `capacity` measure a real service, through the command line and a user's adapter. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, type TestContext, test } from 'vitest';
import { parse } from 'yaml';
import { commit, createProject } from '../../app/subjects/project.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { hearsayWith } from './adoption.testkit.ts';

const fixture = (name: string): string => readFileSync(new URL(`../recoveries/${name}`, import.meta.url), 'utf8');
const RELAY = fileURLToPath(new URL('../load/adapter.mjs', import.meta.url));
const SYSTEM = ['--system', './adapter.mjs'];
/** On an overloaded host, `init` runs one cluster at a time, which would outlast the test's timeout. */
const INIT_DEADLINE_MS = 480_000;

/** Returns the first heading of the report that a command's output names. */
const headingIn = (cwd: string, output: string): string | undefined =>
  /<h1.*?<\/h1>/.exec(readFileSync(resolve(cwd, /^report:? +(\S+\.html)/m.exec(output)?.[1] ?? ''), 'utf8'))?.[0];

function projectOf(context: TestContext): string {
  const root = createProject(context);
  commit(root, { 'adapter.mjs': fixture('adapter.mjs'), 'member.mjs': fixture('member.mjs') });
  return root;
}

describe.skipIf(await netnsSkipReason('root')).concurrent('with a small real service', () => {
  test('doctor passes the adapter and the service', async (context) => {
    const [{ expect }, cwd, skipIfOverloaded] = [context, projectOf(context), watchHostLoad(context)];
    const { code, output } = await hearsayWith({ cwd }, 'doctor', ...SYSTEM);
    skipIfOverloaded(code !== 0);
    expect([code, headingIn(cwd, output)], output).toEqual([
      0,
      expect.stringMatching(/>VALID<.* checks of doctor passed/),
    ]);
    expect(output).toMatch(/^ok +views show a partition.*^ok +detects a crash/ms);
  });

  test('init measures the scenario of a file, and proposes an SLO', async (context) => {
    const [{ expect }, cwd, skipIfOverloaded] = [context, projectOf(context), watchHostLoad(context)];
    // With a loss at the top of the file, no further scenarios are offered and measured.
    const scenario = 'crash: { workload: membership, kill: one, time: 12s }';
    commit(cwd, { 'hearsay.yaml': `system: ./adapter.mjs\nmembers: 3\nloss: 1%\nscenarios:\n  ${scenario}\n` });
    const { code, output } = await hearsayWith(
      { cwd, timeout: INIT_DEADLINE_MS },
      'init',
      '--runs',
      '3',
      '--seed',
      '1',
    );
    const proposal = /detection_ms\.p50 < [\d.]+m?s in 2 of 3 runs/;
    skipIfOverloaded(code !== 0 || !proposal.test(output));
    expect([code, output]).toEqual([0, expect.stringMatching(proposal)]);
  });

  test('init writes a file that the gate accepts, with an SLO that it measured', {
    tags: ['slow'],
  }, async (context) => {
    const [{ expect }, cwd, skipIfOverloaded] = [context, projectOf(context), watchHostLoad(context)];
    // Without these members and this workload, it would also try a larger cluster and large values.
    const flags = '--members 3 --workload membership --runs 3 --seed 1'.split(' ');
    const { code, output } = await hearsayWith({ cwd, timeout: INIT_DEADLINE_MS }, 'init', ...SYSTEM, ...flags);
    skipIfOverloaded(code !== 0);
    expect([code, headingIn(cwd, output)], output).toEqual([0, expect.not.stringContaining('INVALID')]);
    const { timeLimit, scenarios } = parse(readFileSync(resolve(cwd, 'hearsay.yaml'), 'utf8'));
    skipIfOverloaded(scenarios.steady?.slo === undefined);
    expect([timeLimit, Object.keys(scenarios.steady.slo).join()]).toEqual([
      expect.stringMatching(/^\d+m$/),
      expect.stringContaining('bytes_per_member_second'),
    ]);
    expect(await hearsayWith({ cwd }, 'test', '--list')).toMatchObject({
      code: 0,
      output: expect.stringContaining('crash'),
    });
  });

  test('capacity measures an idle member and an operation, within its time limit', async (context) => {
    const [{ expect }, cwd, skipIfOverloaded] = [context, projectOf(context), watchHostLoad(context)];
    const flags = '--members 3 --rate 20/s --message-size 1kB --runs 1 --time 5s --time-limit 5m';
    const { code, output } = await hearsayWith({ cwd }, 'capacity', '--system', RELAY, ...flags.split(' '));
    skipIfOverloaded(code !== 0);
    expect([code, headingIn(cwd, output)], output).toEqual([0, expect.stringContaining('MEASURED')]);
    expect(output).toContain('at most 5 min left');
    const [, idle, kilobytes] = /idle member sends ([\d.]+) B\/s.*?whole cluster\s+([\d.]+)\s+kB/s.exec(output) ?? [];
    // A message of 1,025 bytes goes to two peers, each time with 52 bytes of headers and an acknowledgement.
    expect(Math.abs(Number(kilobytes) / 2.258 - 1), output).toBeLessThan(0.1);
    // A member sends five heartbeats a second to each peer.
    expect(Math.abs(Number(idle) / 290 - 1), output).toBeLessThan(0.1);
  });
});
