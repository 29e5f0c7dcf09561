import { expect, it } from 'vitest';
import { StreakEncoder } from './streaks.ts';

const MS = 1e6;

/** Times are in ms. Failures within 100 ms of each other are one streak. */
it.each([
  ['succeeded 0 10, succeeded 10 260, succeeded 260 300', 'served 10 300 250'],
  ['succeeded 0 10, succeeded 260 261', 'served 10 10 0, served 261 261 0'],
  ['succeeded 0 251', 'failed 0 251 0, served 251 251 0'],
  ['succeeded 0 200, succeeded 0 400, succeeded 0 300', 'served 200 400 200'],
  ['waited 0 250', ''],
  ['failed 20 50, failed 10 40, failed 150 160, failed 261 270', 'failed 10 160 0, failed 261 270 0'],
  ['succeeded 0 100, failed 50 90', 'served 100 100 0, failed 100 100 0'],
])('%s', (requests, expected) => {
  const streaks: string[] = [];
  const encoder = new StreakEncoder(({ served, from, until, gap }) => {
    streaks.push(`${served ? 'served' : 'failed'} ${from / MS} ${until / MS} ${gap / MS}`);
  }, 100 * MS);
  for (const [outcome, due, at] of requests.split(', ').map((text) => text.split(' ')))
    encoder[outcome as 'succeeded' | 'failed' | 'waited'](Number(due) * MS, Number(at) * MS);
  encoder.flush();
  expect(streaks.join(', ')).toBe(expected);
});
