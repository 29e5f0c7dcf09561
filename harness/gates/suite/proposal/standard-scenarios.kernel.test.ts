// @module-tag slow
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { whySystemCannotRun } from '../../../clusters/netns/requirements.testkit.ts';
import { hearsay } from '../../../test/adoption/adoption.testkit.ts';

const example = (name: string): string =>
  readFileSync(new URL(`../../../../examples/${name}`, import.meta.url), 'utf8');

test.skipIf(await whySystemCannotRun('node', 'install Node'))(
  "init's rolling restart finishes if a restart takes 7 s",
  async () => {
    const delay = `const disk = await import('node:fs');
if (disk.existsSync('started')) await new Promise((done) => setTimeout(done, 7000));
disk.writeFileSync('started', '');\n`;
    enterProject({
      'my-system.mjs': example('my-system.mjs'),
      'my-system-member.mjs': delay + example('my-system-member.mjs'),
    });
    expect(await hearsay('init', '--system', './my-system.mjs', '--members', '5', '--no-measure')).toMatchObject({
      code: 0,
    });
    const { code, output } = await hearsay('test', 'rolling-restart', '--runs', '1');
    expect(code, output).toBe(0);
  },
);
