/** `doctor`, `init` and `capacity` measure a real service, through the command line and a user's adapter. */
import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { commit, enterProject } from '../../app/subjects/project.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { hearsay } from './adoption.testkit.ts';

const fixture = (name: string): string => readFileSync(new URL(`../recoveries/${name}`, import.meta.url), 'utf8');
const SYSTEM = ['--system', './adapter.mjs'];

/** Returns the first heading of the report that a command's output names. */
const headingIn = (output: string): string | undefined =>
  /<h1.*?<\/h1>/.exec(readFileSync(/^report:? +(\S+\.html)/m.exec(output)?.[1] ?? '', 'utf8'))?.[0];

describe.skipIf(await netnsSkipReason('root'))('with a small real service', () => {
  beforeEach(() => {
    commit(enterProject({ 'adapter.mjs': fixture('adapter.mjs'), 'member.mjs': fixture('member.mjs') }));
  });

  test('doctor passes the adapter and the service', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const { code, output } = await hearsay('doctor', ...SYSTEM);
    skipIfOverloaded(code !== 0);
    expect([code, headingIn(output)], output).toEqual([0, expect.stringMatching(/>VALID<.* checks of doctor passed/)]);
    expect(output).toMatch(/^ok +views show a partition.*^ok +detects a crash/ms);
  });

  test('init writes a file that the gate accepts, with an SLO that it measured', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const { code, output } = await hearsay('init', ...SYSTEM, '--runs', '3', '--seed', '1');
    skipIfOverloaded(code !== 0);
    expect([code, headingIn(output)], output).toEqual([0, expect.not.stringContaining('INVALID')]);
    const { timeLimit, scenarios } = parse(readFileSync('hearsay.yaml', 'utf8'));
    skipIfOverloaded(scenarios.steady?.slo === undefined);
    expect([timeLimit, Object.keys(scenarios.steady.slo).join()]).toEqual([
      expect.stringMatching(/^\d+m$/),
      expect.stringContaining('bytes_per_member_second'),
    ]);
    expect(await hearsay('test', '--list')).toMatchObject({ code: 0, output: expect.stringContaining('crash') });
  });

  test('capacity measures the bandwidth', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const { code, output } = await hearsay(
      'capacity',
      ...SYSTEM,
      ...'--members 3 --exact --runs 1 --time 10s'.split(' '),
    );
    skipIfOverloaded(code !== 0);
    expect([code, headingIn(output)], output).toEqual([0, expect.stringContaining('MEASURED')]);
    // Each member sends 9 bytes, and 28 of headers, to two peers ten times a second.
    const bytesPerSecond = Number(/bandwidth sent per member +(\d+) B\/s/.exec(output)?.[1]);
    expect(Math.abs(bytesPerSecond / 740 - 1), output).toBeLessThan(0.2);
  });
});
