import { expect, it } from 'vitest';
import { describeWait } from '../../run/phases/wait-conditions.ts';
import { waitProgress } from './wait-progress.ts';

it('says what a long wait after the heal is for, once a minute', () => {
  const lines: [number, string][] = [];
  let second = 0;
  const report = waitProgress((text) => lines.push([second, text]));
  for (; second < 200; second++)
    report({ phase: second < 100 ? 'load' : 'final', timeNs: second * 1e9, waitingFor: 'idle' });
  const text = expect.stringContaining(describeWait('idle').text);
  expect(lines).toEqual([
    [130, text],
    [190, text],
  ]);
});
