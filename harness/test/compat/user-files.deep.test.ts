/** The protocols, adapters and SLO files that were written for earlier releases still work. */
import { basename } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { EXIT } from '../../model/verdict.ts';
import { fixturePath, fixtures } from './fixtures.testkit.ts';

const SIM = ['--cluster', 'sim', '--time', '8s', '--seed', 'x', '--json'];
const PROTOCOLS = fixtures(/\/own\/.*(protocol|membership)\.mjs$/);
const ADAPTERS = fixtures(/\/own\/.*(?<!protocol|membership|member)\.mjs$/);

test.each(PROTOCOLS)('the protocol %s is valid', async (file) => {
  enterProject({});
  const { code, stderr } = await callCli('nemesis', '--protocol', fixturePath(file), ...SIM);
  expect(code, stderr).toBe(EXIT.ok);
});

test.each(ADAPTERS)('the adapter %s loads, and none of its keys is ignored', async (file) => {
  const warn = vi.spyOn(process.stderr, 'write');
  onTestFinished(() => warn.mockRestore());
  const { code, stdout, stderr } = await callCli('nemesis', '--system', fixturePath(file), '--plan-only');
  expect(code, stderr).toBe(EXIT.ok);
  expect(stderr + warn.mock.calls.join()).not.toContain('ignoring');
  expect(JSON.parse(stdout).channels[0].protocol).toBe(basename(file, '.mjs'));
});

test.each(fixtures(/^\w+\/slo\.yaml$/))('the SLOs of %s are met', async (file) => {
  enterProject({});
  const flags = '--protocol swim --kill --cluster sim --runs 10 --seed 1'.split(' ');
  const { code, stdout, stderr } = await callCli('nemesis', ...flags, '--slo', fixturePath(file));
  expect(code, stdout + stderr).toBe(EXIT.ok);
});
