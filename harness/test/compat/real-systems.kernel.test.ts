/** The files of earlier releases that need real processes. The stored directories are of Debian 12's Serf. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { EXIT } from '../../model/verdict.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { enterCopyOf, fixturePath } from './fixtures.testkit.ts';

describe.skipIf(await whySystemCannotRun('serf', 'apt-get install serf'))('a real system', () => {
  test.for(['f8a873a/own/toy-system.mjs', 'eb35736/own/my-system.mjs'])('runs with %s', async (file, context) => {
    const skipIfOverloaded = watchHostLoad(context);
    enterProject({});
    const { code, stdout, stderr } = await callCli(
      'nemesis',
      '--system',
      fixturePath(file),
      '--members',
      '3',
      '--time',
      '2s',
    );
    skipIfOverloaded(code === EXIT.unknown);
    expect(code, stdout + stderr).toBe(EXIT.ok);
  });

  test('resumes a search, with the timeouts that it had', async () => {
    enterCopyOf('d2a5012/search');
    const flags = '--system serf --faults none --time 2s --for 1s --parallel 1 --members 3 --out stored';
    const { stderr } = await callCli('explore', ...flags.split(' '));
    const search = JSON.parse(readFileSync('stored/search.json', 'utf8'));
    expect(search, stderr).toMatchObject({ profile: 'default', record: { seed: 'x', runs: 2 } });
  });
});
