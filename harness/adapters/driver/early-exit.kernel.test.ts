import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { Scratch } from '../../host/scratch.ts';

const ADAPTER = `export { default } from '${new URL('../../../examples/my-system.mjs', import.meta.url).pathname}';
if (process.argv[1].endsWith('driver.js')) {
  console.error('not in the driver');
  process.exit(1);
}`;

it.skipIf(await netnsSkipReason('root'))(
  'a driver that exits before the first launch ends the run with its output',
  async () => {
    const scratch = new Scratch();
    onTestFinished(() => scratch.remove());
    writeFileSync(join(scratch.path, 'adapter.mjs'), ADAPTER);
    const options = { cwd: scratch.path, reject: false };
    const { exitCode, stderr } = await execaNode(
      programPath('cli.js'),
      ['nemesis', '--system', './adapter.mjs'],
      options,
    );
    expect(exitCode, stderr).toBe(EXIT.unavailable);
    expect(stderr).toContain('not in the driver');
  },
);
