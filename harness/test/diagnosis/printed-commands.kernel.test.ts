/** The commands that a failed run of a user's service leads to work as printed. */
// @module-tag slow
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { hearsay } from '../adoption/adoption.testkit.ts';

const ADAPTER = fileURLToPath(new URL('adapter.mjs', import.meta.url));

/** Returns the arguments of the command that follows the label. */
const printed = (output: string, label: string): string[] =>
  RegExp(`^${label} +\\S+ \\S+cli.js (.*)`, 'm')
    .exec(output.replace(/ \\\n +/g, ' '))?.[1]
    ?.split(' ') ?? [];

test.skipIf((await netnsSkipReason('root')) !== undefined)(
  'a failed run can be held, and shrinks to steps that fail a gate',
  { timeout: 1_200_000 },
  async () => {
    enterProject({});
    const red = await hearsay('nemesis', '--system', ADAPTER, '--kill', 'n2', '--delay', '5ms', '--out', 'red');
    expect(red.code, red.output).toBe(1);

    // The plan names the adapter, which must not be enough to run it.
    for (const args of [['shrink'], ['shrink', '--cluster', 'netns'], ['replay', '--break']])
      expect(await hearsay(...args, 'red')).toEqual({ code: 64, output: expect.stringContaining('--system') });

    const held = await hearsay(...printed(red.output, 'replay'), '--break', '--break-for', '1s');
    expect(held).toEqual({ code: 1, output: expect.stringContaining('Holding the cluster for 1 s') });

    const { code, output } = await hearsay(...printed(red.output, 'shrink'));
    expect(code, output).toBe(0);
    expect(output).toMatch(/to 1 of 2 faults.*each is needed/);
    const [steps = ''] = /^ {4}steps:\n( {6}- .*\n)+/m.exec(output) ?? [];
    expect(steps).toContain('kill: [n2]');
    writeFileSync('hearsay.yaml', `system: ${JSON.stringify(ADAPTER)}\nscenarios:\n  shrunk:\n${steps}`);
    expect(await hearsay('test', '--runs', '1')).toEqual({
      code: 1,
      output: expect.stringContaining('responsiveness'),
    });
  },
);
