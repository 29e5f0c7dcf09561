/** The files of earlier releases that need real processes. The stored directories are of Debian 12's Serf. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { enterCopyOf } from './fixtures.testkit.ts';

describe.skipIf(await whySystemCannotRun('serf', 'apt-get install serf'))('a real system', () => {
  test('resumes a search, with the timeouts that it had', async () => {
    enterCopyOf('d2a5012/search');
    const flags = '--system serf --faults none --time 2s --for 1s --parallel 1 --members 3 --out stored';
    const { stderr } = await callCli('explore', ...flags.split(' '));
    const search = JSON.parse(readFileSync('stored/search.json', 'utf8'));
    expect(search, stderr).toMatchObject({ profile: 'default', record: { seed: 'x', runs: 2 } });
  });
});
