// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { killAll, processesOf, runWithoutTrace, startHearsay } from './endings.testkit.ts';
import { createWorld, scratchesIn } from './world.testkit.ts';

const AGAINST = ['--against', 'base', '--runs', '2', '--max-runs', '2'];

function enterWorld() {
  const world = createWorld('plain');
  onTestFinished(() => {
    killAll(world);
    world.remove();
  });
  return world;
}

describe.runIf(process.platform === 'linux')('test --against', () => {
  test.each([
    ['SIGHUP', 'old build', EXIT.interrupted],
    ['SIGHUP', 'new build', EXIT.interrupted],
    ['SIGKILL', 'old build', 'SIGKILL'],
    ['SIGKILL', 'copy build', 'SIGKILL'],
    ['SIGKILL', 'new build', 'SIGKILL'],
  ] as const)('%s ends the %s, also what has left its process group', async (signal, after, expected) => {
    const world = enterWorld();
    const ending = { type: 'signal', signal, after, isToGroup: false, delayMs: 0 } as const;
    expect((await runWithoutTrace(world, world.environment, ending, AGAINST)).status).toBe(expected);
  });

  test('if the guardians are killed too, the next command ends the build and removes the checkout', async () => {
    const world = enterWorld();
    writeFileSync(join(world.control, 'old-hangs'), '');
    const { child, output, ended } = startHearsay(world, world.environment, AGAINST);
    await vi.waitUntil(() => output.stderr.includes('old-began'), { timeout: 60_000 });
    const guardians = processesOf(world).filter((line) => line.includes('guardian.js'));
    for (const line of guardians) process.kill(Number.parseInt(line, 10), 'SIGKILL');
    child.kill('SIGKILL');
    await ended;
    expect([scratchesIn(world).length, processesOf(world).join()]).toEqual([1, expect.stringContaining('sleep 600')]);
    expect((await runWithoutTrace(world, world.environment, { type: 'success' }, ['--runs', '1'])).status).toBe(
      EXIT.ok,
    );
  });

  test('a command leaves the checkout of another that still runs', async () => {
    const world = enterWorld();
    writeFileSync(join(world.control, 'old-hangs'), '');
    const { output } = startHearsay(world, world.environment, AGAINST);
    await vi.waitUntil(() => output.stderr.includes('old-began'), { timeout: 60_000 });
    const before = scratchesIn(world);
    expect(await startHearsay(world, world.environment, ['--runs', '1']).ended).toBe(EXIT.ok);
    expect([scratchesIn(world), processesOf(world).join()]).toEqual([before, expect.stringContaining('sleep 600')]);
  });

  test('every result says that the comparison was skipped', async () => {
    const world = enterWorld();
    const [out, why] = [join(world.root, 'out'), 'not compared with base: its build failed'];
    const args = [...AGAINST, '--allow-regression', '--out', out];
    const { status, stdout } = await runWithoutTrace(
      world,
      world.environment,
      { type: 'failed build', side: 'old' },
      args,
    );
    const read = (file: string): string => readFileSync(join(out, file), 'utf8');
    expect([status, stdout.trim().split('\n').at(-1)]).toEqual([EXIT.ok, expect.stringContaining(why)]);
    expect(JSON.parse(read('suite.json')).notCompared).toBe(why);
    for (const dir of ['.', 'crash']) {
      for (const file of ['summary.md', 'report.html']) expect(read(`${dir}/${file}`), `${dir}/${file}`).toContain(why);
      expect(read(`${dir}/junit.xml`)).toContain(`<skipped message="${why}"`);
      expect(read(`${dir}/metrics.prom`)).toMatch(/^hearsay_comparison_skipped\{.*\} 1$/m);
    }
  });
});
