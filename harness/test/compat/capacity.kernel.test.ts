/** A capacity estimate resumes from the runs that earlier releases stored of Debian 12's Serf. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { EXIT } from '../../model/verdict.ts';
import { enterCopyOf, fixtures, fixtureText } from './fixtures.testkit.ts';

const COMMAND = 'capacity --system serf --profile quick --members 3 --runs 1 --time 4s --out stored'.split(' ');

describe.skipIf(await whySystemCannotRun('serf', 'apt-get install serf')).each(fixtures(/\/capacity$/))(
  '%s',
  (path) => {
    test('gives the same values without a new run', async () => {
      enterCopyOf(path);
      const { code, stdout, stderr } = await callCli(...COMMAND, '--json');
      expect(code, stderr).toBe(EXIT.ok);
      const history = '3-members/run-1/history.jsonl';
      expect(readFileSync(`stored/${history}`, 'utf8')).toBe(fixtureText(`${path}/${history}`));
      const stored = /,wire_bytes_per_member_second,[^,]+,1,([\d.]+)/.exec(fixtureText(`${path}/capacity.csv`))?.[1];
      const row = { figure: 'wire_bytes_per_member_second', median: expect.closeTo(Number(stored), 1) };
      expect(JSON.parse(stdout).rows).toContainEqual(expect.objectContaining(row));
    });

    test.each([
      ['--set serf.startJoin=true', 'other settings'],
      ['--rate 1,2/s', 'one rate'],
    ])('is refused with %s', async (flags, reason) => {
      enterCopyOf(path);
      const refusal = { code: EXIT.usage, stderr: expect.stringContaining(reason) };
      expect(await callCli(...COMMAND, ...flags.split(' '))).toMatchObject(refusal);
    });
  },
);
