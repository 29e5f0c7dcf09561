import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MemberFiles } from '../../host/member-files.ts';
import { Scratch } from '../../host/scratch.ts';
import { recordLogOffsets } from '../../run/store/log-offsets.ts';
import { planOfSteps } from '../../test/steps/steps.testkit.ts';
import { addSecrets } from '../../util/mask.ts';
import { readLogs } from './read-logs.ts';

it('attributes messages to recoveries, although masking changes the size of the log', async () => {
  const secret = 'zqxjkvbwpfgm'.repeat(9);
  addSecrets({ API_TOKEN: secret });
  const results = new Scratch();
  onTestFinished(() => results.remove());
  const files = new MemberFiles(results.path);
  const log = (text: string) => appendFileSync(join(files.path, 'members', 'n1.log'), `${text}\n`);
  for (const [check, text] of [
    `INFO ${secret}\nWARN start`,
    'WARN slow\nWARN slow',
    'WARN idle',
    '',
    'WARN slow',
  ].entries()) {
    log(text);
    files.flush();
    recordLogOffsets(results.path, { type: 'step', kind: 'check', event: 'end', step: '1', time: (check + 1) * 1e9 });
  }
  log('WARN stop');
  files.remove();
  const recoveries = [1000, 3200, 4000].map((atMs) => ({ atMs, victims: [], times: {} }));
  const logs = await readLogs(results.path, planOfSteps([{ pause: 'one', for: '1s' }]), { recoveries });
  expect(logs?.messages.map((each) => [each.template, each.recoveries])).toEqual([
    ['start', undefined],
    ['slow', [0, 2]],
    ['idle', undefined],
    ['stop', undefined],
  ]);
});
