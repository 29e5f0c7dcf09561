/** A capacity estimate reads the runs that earlier releases stored of Debian 12's Serf. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { enterCopyOf, fixtures, fixtureText } from './fixtures.testkit.ts';

const COMMAND = 'capacity --system serf --profile quick --out stored'.split(' ');

describe.skipIf(await whySystemCannotRun('serf', 'apt-get install serf')).each(fixtures(/\/capacity$/))(
  '%s',
  (path) => {
    test('gives the same values without a new run', async () => {
      enterCopyOf(path);
      const { code, stdout, stderr } = await callCli(...COMMAND, ...'--members 3 --runs 1 --time 4s --json'.split(' '));
      expect(code, stderr).toBe(EXIT.ok);
      const history = '3-members/run-1/history.jsonl';
      expect(readFileSync(`stored/${history}`, 'utf8')).toBe(fixtureText(`${path}/${history}`));
      const stored = /,wire_bytes_per_member_second,[^,]+,1,([\d.]+)/.exec(fixtureText(`${path}/capacity.csv`))?.[1];
      const row = { figure: 'wire_bytes_per_member_second', median: expect.closeTo(Number(stored), 1) };
      expect(JSON.parse(stdout).rows).toContainEqual(expect.objectContaining(row));
    });

    test('adds no run for a question that it cannot answer', async () => {
      enterCopyOf(path);
      const { stdout } = await callCli(...COMMAND, '--members', '3,6', '--runs', '2', '--json');
      expect(JSON.parse(stdout)).toMatchObject({ members: [3], seeds: ['x-1'] });
      expect([readdirSync('stored').includes('6-members'), readdirSync('stored/3-members')]).toEqual([
        false,
        ['run-1'],
      ]);
    });

    test.each([
      ['--set serf.startJoin=true', 'serf.startJoin: false'],
      ['--time 5s', '--time: 4'],
      ['--loss 0.1', 'loss: none'],
      ['--seed other', 'seed: x-1'],
      ['--rate 1,2/s', 'none has 2/s'],
    ])('is refused with %s', async (flags, reason) => {
      enterCopyOf(path);
      const refusal = { code: EXIT.usage, stderr: expect.stringContaining(reason) };
      expect(await callCli(...COMMAND, ...flags.split(' '))).toMatchObject(refusal);
    });
  },
);
