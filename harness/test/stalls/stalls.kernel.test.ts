/** A stall of the host is not blamed on the subject, and is no excuse for it either. */
// @module-tag slow
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, it } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { chartlessCli } from '../../cli/chartless-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { propertyOf, seedCount } from '../e2e/scenario.testkit.ts';
import { StallDraws } from './draws.testkit.ts';
import { type StalledRunOptions, stalledRun } from './stalled-run.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-stalls-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const cli = chartlessCli(directory);
const HEARTBEAT = ['--system', fileURLToPath(new URL('heartbeat.mjs', import.meta.url)), '--cluster', 'netns'];
const whyNot = await whySystemCannotRun('serf', 'apt-get install serf');

const run = (flags: readonly string[], options: Partial<StalledRunOptions>) =>
  stalledRun({ cli, directory, flags: [...flags, '--seed', '1'], ...options });

function write(name: string, text: string): string {
  writeFileSync(join(directory, `${name}.new`), text);
  renameSync(join(directory, `${name}.new`), join(directory, name));
  return join(directory, name);
}

describe.skipIf(whyNot).concurrent('stalls', () => {
  it('a member that stalls just before the heal has not differed since the start', async (context) => {
    const { expect } = context;
    const skipIfOverloaded = watchHostLoad(context);
    const stalls = [{ atMs: 14_200, forMs: 800, member: 0.9 }];
    const { verdict, output } = await run(['--protocol', 'swim', '--members', '3', '--time', '15s'], { stalls });
    skipIfOverloaded(verdict?.overrun !== undefined && (verdict.stalledMs ?? 0) > 3000);
    expect(propertyOf(verdict?.properties ?? [], 'convergence').verdict, output).toBe('valid');
  });

  it('a late detection during a pause of the host is unknown, and every output says why', async ({ expect }) => {
    const slo = write('detection.yaml', 'detection_ms.max: "< 3s"');
    const stalls = [{ atMs: 3400, forMs: 4500 }];
    const { code, verdict, output, out } = await run([...HEARTBEAT, '--kill', 'n2', '--time', '15s', '--slo', slo], {
      stalls,
    });
    expect(code, output).toBe(EXIT.unknown);
    const reason = expect.stringMatching(/the controller.* stalled for/);
    expect(propertyOf(verdict?.properties ?? [], 'detection')).toMatchObject({ verdict: 'unknown', reason });
    expect(verdict?.slos).toMatchObject([{ status: 'unknown', reason }]);
    const files = readdirSync(out).filter((name) => /\.(html|md|xml)$/.test(name));
    expect(files.length).toBeGreaterThanOrEqual(2);
    for (const text of [output, ...files.map((name) => readFileSync(join(out, name), 'utf8'))])
      expect(text).toMatch(/stalled\s+for/);
  });

  it('a stall that explains nothing leaves a slow detector invalid', async (context) => {
    const { expect } = context;
    const skipIfOverloaded = watchHostLoad(context);
    const options = { stalls: [{ atMs: 300, forMs: 2000 }], env: { DEAD_MS: '60000' } };
    const { code, verdict, output } = await run([...HEARTBEAT, '--kill', 'n2', '--time', '20s'], options);
    skipIfOverloaded(code === EXIT.unknown && (verdict?.stalledMs ?? 0) > 6000);
    expect(code, output).toBe(EXIT.invalid);
  });

  it('false positives after a step of the wall clock are unknown', async ({ expect }) => {
    const library = readdirSync('/usr/lib', { withFileTypes: true }).find(({ name }) => name.endsWith('-linux-gnu'));
    const env = {
      WALL_CLOCK: '1',
      LD_PRELOAD: `/usr/lib/${library?.name}/faketime/libfaketime.so.1`,
      FAKETIME_TIMESTAMP_FILE: write('offset', '+0'),
      FAKETIME_NO_CACHE: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      NO_FAKE_STAT: '1',
    };
    const onLoad = () => void setTimeout(() => write('offset', '+3600'), 3000);
    const slo = write('false-positives.yaml', 'false_deaths_per_member_hour: "<= 0"');
    const { verdict, output } = await run([...HEARTBEAT, '--slo', slo], { env, onLoad });
    // The step goes unnoticed if every heartbeat arrives before the next read of a view.
    expect(verdict?.slos[0]?.status, output).toBe(verdict?.slos[0]?.measured === 0 ? 'met' : 'unknown');
    expect(output).toMatch(/wall\s+clock\s+jumped\s+forward/);
  });

  it.for(['block', 'spin'])('a member is blamed if it is slow by its own fault: %s', async (FLAW, context) => {
    const { expect } = context;
    const skipIfOverloaded = watchHostLoad(context);
    const { verdict, output } = await run([...HEARTBEAT, '--kill', 'n2', '--time', '15s'], { env: { FLAW } });
    const detection = propertyOf(verdict?.properties ?? [], 'detection');
    skipIfOverloaded(detection.verdict === 'unknown' && verdict?.stalledMs !== undefined);
    expect(detection.verdict, output).toBe('invalid');
  });
});

describe.skipIf(whyNot).concurrent('random stalls', () => {
  const draws = new StallDraws(cli, directory);
  const seeds = Array.from({ length: seedCount(1, 4) }, (_, index) => `sample/${index}`);

  it.for(seeds)('do not make a correct subject invalid: %s', async (seed, { expect }) => {
    const { verdict, output } = await draws.correct(seed);
    expect(verdict?.verdict, output).toMatch(/^(valid|unknown)$/);
  });

  it.for(seeds)('do not make a seeded bug valid: %s', async (seed, { expect }) => {
    const { verdict, output } = await draws.bug(seed);
    expect(verdict?.verdict, output).toMatch(/^(invalid|unknown)$/);
  });
});
