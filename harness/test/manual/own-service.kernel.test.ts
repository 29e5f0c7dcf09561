/** Takes the guide's service and adapter through its three uses, with fewer and smaller runs. */
// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { OVERLOADED } from '../../model/recorded/overload.ts';
import { EXIT } from '../../model/verdict.ts';
import { guidePage, readerProject } from './reader.testkit.ts';

const guide = ['your-service', 'gate-a-release', 'plan-capacity'].map(guidePage).join('');

/** Returns the first command of the guide that contains the text. */
function command(text: string): string {
  const found = guide.match(/(?<=^ {4})(cp|npx) .*/gm)?.find((line) => line.includes(text));
  if (found === undefined) throw new Error(`the guide has no command with ${text}`);
  return found;
}

test.skipIf(await whySystemCannotRun('node', 'install Node.js'))(
  'the chat server takes faults, passes its gate and is sized',
  { timeout: 900_000 },
  async ({ skip }) => {
    const { cwd, run } = await readerProject();
    async function pass(line: string): Promise<string> {
      const { all, stdout, exitCode } = await run(line);
      skip(exitCode === EXIT.unknown && all.includes(OVERLOADED), OVERLOADED);
      expect(exitCode, `${line}\n${all}`).toBe(EXIT.ok);
      return stdout;
    }
    await pass(command('chat-server.mjs'));
    expect(await pass(command('init'))).toContain(command('doctor').replace('npx --no hearsay ', ''));
    writeFileSync(join(cwd, 'hearsay/adapter.mjs'), /```js\n(.*?)```/s.exec(guide)?.[1] ?? '');

    const { metrics } = JSON.parse(await pass(`${command('nemesis')} --json`));
    expect(metrics.missed_deliveries).toBeGreaterThan(0);

    await pass(`${command('init')} --no-measure`);
    await pass(`${command('test partition crash')} --runs 1`);

    const small = command('capacity').replace(
      /--members \S+ --rate \S+ --message-size \S+/,
      '--members 3 --rate 20/s --message-size 2kB --exact --runs 1',
    );
    expect(await pass(small)).toMatch(/bandwidth.* kB\/s[\s\S]*CPU[\s\S]*memory[\s\S]*p99/);
  },
);
