import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { addSecrets } from '../../../util/mask.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { MemberFiles } from '../../host/member-files.ts';
import { Scratch } from '../../host/scratch.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { planOfSteps } from '../../test/steps/steps.testkit.ts';
import type { CheckedRun } from '../runner/arm.ts';
import { type SeriesArm, seriesRules } from './repeat-series.ts';

it('a series attributes messages to recoveries, although masking changes the size of the log', async () => {
  const secret = 'zqxjkvbwpfgm'.repeat(9);
  addSecrets({ API_TOKEN: secret });
  const results = new Scratch();
  onTestFinished(() => results.remove());
  vi.useFakeTimers();
  const files = new MemberFiles(results.path);
  files.logs?.begin();
  for (const text of [
    `INFO ${secret}\nWARN start`,
    'WARN slow\nWARN slow',
    'WARN late',
    '',
    'WARN slow',
    'WARN stop',
  ]) {
    appendFileSync(join(files.path, 'members', 'n1.log'), `${text}\n`);
    vi.advanceTimersByTime(1000);
  }
  files.remove();
  vi.useRealTimers();
  const recoveries = [1000, 3000, 4000].map((atMs) => ({ atMs, checkedAtMs: atMs + 500, victims: [], times: {} }));
  const plan = planOfSteps([{ pause: 'one', for: '1s' }]);
  const { context } = createAnalyzer(plan, 'sim', ANALYZER_DEPENDENCIES);
  const checked = { plan, context, verdict: { runDir: results.path, recoveries } } as unknown as CheckedRun;
  const { logs } = await seriesRules([]).measure(checked, {} as SeriesArm, 1);
  expect(logs?.messages.map((each) => [each.template, each.recoveries])).toEqual([
    ['start', undefined],
    ['slow', [0, 2]],
    ['late', [0]],
    ['stop', undefined],
  ]);
});
