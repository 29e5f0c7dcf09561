import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createOutputDirectory } from '../../app/execution/files.ts';
import { planRuns } from '../../app/options/plan-from-options.ts';
import { chooseSubject } from '../../app/subjects/choose-subject.ts';
import { enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { UnavailableError } from '../../model/errors.ts';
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
