/** `test --against` on real processes, through the command line and a user's adapter. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { commit, enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';

const fixture = (name: string): string => readFileSync(new URL(`../recoveries/${name}`, import.meta.url), 'utf8');

const WARNING = "console.log('WARN the clock has jumped');";

/** Every build logs the warning at its first start, so only its rate can differ. */
const memberWith = (timeoutMs: number, afterRestart: string): string =>
  `${fixture('member.mjs').replace('Date.now() - at < 1000', `Date.now() - at < ${timeoutMs}`)}
if (existsSync('started')) { ${afterRestart} } else { ${WARNING} }
writeFileSync('started', '');`;

const FILE = `system: ./adapter.mjs
cluster: netns
workload: membership
scenarios:
  crash: { steps: [{ repeat: 3, steps: [{ kill: one }, { until: detected }, heal, check] }] }
`;

test.skipIf(await netnsSkipReason('root'))(
  'a build that detects crashes later, and logs a known warning after each restart, fails for both',
  { timeout: 600_000 },
  async () => {
    const adapter = fixture('adapter.mjs').replace('detectionMs: 2000', 'detectionMs: 5000');
    const files = { 'hearsay.yaml': FILE, 'adapter.mjs': adapter, '.gitignore': 'out\nruns\n' };
    commit(enterProject({ ...files, 'member.mjs': memberWith(600, '') }));
    writeFiles('.', { 'member.mjs': memberWith(1800, WARNING) });
    const { code, stdout, stderr } = await callCli(
      ...'test --against HEAD --seed 1 --runs 6 --json --out out'.split(' '),
    );
    const [crash] = JSON.parse(stdout).scenarios;
    const worse = (name: RegExp) => expect.objectContaining({ name: expect.stringMatching(name), status: 'worse' });
    expect([code, crash.exitCode], stderr).toEqual([3, 3]);
    expect(crash.changes).toContainEqual(worse(/^detection_ms/));
    expect(crash.changes).toContainEqual(worse(/^more frequent warning/));
    expect(stderr).toContain('the clock has jumped');
  },
);
