import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { UnavailableError } from '../../../util/errors.ts';
import { createOutputDirectory } from '../../app/execution/files.ts';
import { recheckStoredRun } from '../../app/execution/stored-run.ts';
import { planRuns } from '../../app/options/plan-from-options.ts';
import { chooseSubject } from '../../app/subjects/choose-subject.ts';
import { enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { runExperiment } from './experiment.ts';

it.for([true, false])('keeps the logs of a failed start and of its retry: %s', async (keepsLogs) => {
  enterProject({});
  const protocols = await chooseSubject({});
  const { first: plan } = await planRuns(protocols, { seed: '1', protocol: ['swim'], members: 3 });
  const fail = (): never => {
    writeFiles('out/1', { 'members/n1.log': 'no luck' });
    throw new UnavailableError('n1 did not start', undefined, 'retry');
  };
  const target = { cluster: 'sim', subject: { ...protocols, open: async () => fail }, keepsLogs } as const;
  const arms = [{ target, planOf: () => plan, directoryOf: () => 'out/1' }];
  for (const output of [createOutputDirectory('out', ''), undefined]) {
    const running = runExperiment({ arms, runs: 1, output, measure: () => 0, log: () => undefined });
    await expect(running).rejects.toThrow('n1 did not start');
    expect(existsSync('out/1/members/n1.log')).toBe(keepsLogs);
  }
});

it('leaves the charts of a passing repetition to check --write, and keeps their data', async () => {
  enterProject({});
  const subject = await chooseSubject({});
  const { first: plan } = await planRuns(subject, { seed: '1', protocol: ['swim'], members: 3 });
  const arms = [{ target: { cluster: 'sim', subject } as const, planOf: () => plan, directoryOf: String }];
  await runExperiment({ arms, runs: 2, measure: () => 0, log: () => undefined });
  const isDrawn = (run: number): boolean => readFileSync(`${run}/report.html`, 'utf8').includes('class="chart wide"');
  const chartsOf = (run: number): unknown => JSON.parse(readFileSync(`${run}/report.json`, 'utf8')).charts;
  expect([1, 2].map(isDrawn)).toEqual([true, false]);
  expect(chartsOf(2)).toEqual(chartsOf(1));
  await recheckStoredRun('2', { partial: false, write: true, slo: undefined });
  expect(isDrawn(2)).toBe(true);
});

it('draws no chart after an interruption, and names the command that does', async () => {
  enterProject({});
  const subject = await chooseSubject({});
  const { first: plan } = await planRuns(subject, { seed: '1' });
  const interruption = new AbortController();
  const target = { cluster: 'sim', subject } as const;
  // Progress is reported after a number of lines, which this run exceeds.
  const arms = [{ target, planOf: () => plan, directoryOf: String, progressOf: () => () => interruption.abort() }];
  await runExperiment({ arms, runs: 2, signal: interruption.signal, measure: () => 0, log: () => undefined });
  const page = readFileSync('1/report.html', 'utf8');
  expect([page.includes('<svg'), page.includes('--write'), existsSync('2')]).toEqual([false, true, false]);
});
