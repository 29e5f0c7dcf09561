/** Runs the guide's commands that start real processes and containers, some of them with fewer and smaller runs. */
// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, type TestContext, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import {
  leftoversOf,
  skipLoudly,
  startPrivateEngine,
  whyNoPrivateEngine,
} from '../../clusters/docker/engine.testkit.ts';
import { ensureImage } from '../../clusters/docker/image/image.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { guidePage, readerProject } from './reader.testkit.ts';

const guide = ['your-service', 'gate-a-release', 'plan-capacity', 'inject-faults'].map(guidePage).join('');

/** Returns the first command of the guide that contains the text. */
function command(text: string): string {
  const found = guide.match(/(?<=^ {4})(cp|npx|echo|docker) .*/gm)?.find((line) => line.includes(text));
  if (found === undefined) throw new Error(`the guide has no command with ${text}`);
  return found;
}

/** Creates a project with the guide's chat server and its adapter. */
async function chatProject(context: TestContext, variables?: Readonly<Record<string, string>>) {
  const { cwd, run } = await readerProject(variables);
  async function pass(line: string): Promise<string> {
    const skipIfOverloaded = watchHostLoad(context);
    const { all, stdout, exitCode } = await run(line);
    skipIfOverloaded(exitCode === EXIT.unknown && all.includes(OVERLOADED));
    expect(exitCode, `${line}\n${all}`).toBe(EXIT.ok);
    return stdout;
  }
  await pass(command('chat-server.mjs'));
  expect(await pass(command('init'))).toContain(command('doctor').replace('npx --no hearsay ', ''));
  writeFileSync(join(cwd, 'hearsay/adapter.mjs'), /```js\n(.*?)```/s.exec(guide)?.[1] ?? '');
  return { cwd, pass };
}

const noNamespaces = await whySystemCannotRun('node', 'install Node.js');
const noRedis = await whySystemCannotRun('redis-server', 'install Redis');
const noEngine = skipLoudly("the guide's containers", whyNoPrivateEngine());

describe.skipIf(noNamespaces)('following the guide', { timeout: 900_000 }, () => {
  test('the chat server takes faults, passes its gate and is sized', async (context) => {
    const { cwd, pass } = await chatProject(context);
    const { metrics } = JSON.parse(await pass(`${command('nemesis')} --json`));
    expect(metrics.missed_deliveries).toBeGreaterThan(0);

    await pass(`${command('init')} --no-measure`);
    await pass(`${command('test partition crash')} --runs 1`);

    const small = command('capacity').replace(
      /--members \S+ --rate \S+ --message-size \S+/,
      '--members 3 --rate 20/s --message-size 2kB --exact --runs 1',
    );
    expect(await pass(small)).toMatch(/bandwidth.* kB\/s[\s\S]*CPU[\s\S]*memory[\s\S]*p99/);

    const file = join(cwd, 'hearsay.yaml');
    const question = parse(/```yaml\n(capacity:.*?)```/s.exec(guide)?.[1] ?? '');
    writeFileSync(file, stringify({ ...parse(readFileSync(file, 'utf8')), ...question }));
    expect(await pass(`${command('capacity --file')} --members 3 --exact --runs 1`)).toMatch(/60\/s[\s\S]*200\/s/);
  });

  test('the search finds a rate that a slow service carries', async (context) => {
    const { cwd, pass } = await chatProject(context);
    // The chat server would saturate the host before it reached its own limit.
    const relay = JSON.stringify(resolve('harness/test/load/adapter.mjs'));
    writeFileSync(join(cwd, 'hearsay/adapter.mjs'), `export { default } from ${relay};`);
    await pass(command('> latency.yaml'));
    expect(await pass(`${command('--find rate')} --set relay.paceMs=50 --rate 16/s --time 8s`)).toMatch(
      /^valid: 4 members carry (up to|at least) \d/m,
    );
  });

  test.skipIf(noEngine)('the built-in protocols and the chat server run in containers', async (context) => {
    const engine = await startPrivateEngine('guide');
    context.onTestFinished(() => engine.stop());
    const { cwd, pass } = await chatProject(context, { DOCKER_HOST: engine.host });
    expect(await pass(command('--cluster docker'))).toMatch(/✓ .*broadcast-safety/);

    // This image has Node.js, and needs no registry.
    const { name } = await ensureImage(engineAt(engine.host));
    writeFileSync(join(cwd, 'Dockerfile'), `FROM ${name}\nWORKDIR /app\nCOPY server.mjs .\n`);
    await pass(command('docker build'));
    const { metrics } = JSON.parse(await pass(`${command('--image chat')} --json`));
    expect(metrics.missed_deliveries).toBeGreaterThan(0);
    expect(await leftoversOf(engine.host)).toEqual([]);
  });

  test.skipIf(noRedis)('Redis detects the crash of a master', async (context) => {
    const { pass } = await chatProject(context);
    expect(await pass(command('--system redis'))).toMatch(/^ +failure detection +\d/m);
  });
});
