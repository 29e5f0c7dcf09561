import { afterEach, expect, test, vi } from 'vitest';
import { UnavailableError } from '../../../util/errors.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import type { Arm } from '../runner/arm.ts';
import { Runner } from '../runner/experiment.ts';
import { SharedBudget } from './shared-budget.ts';
import { StoredTrackRuns } from './stored-track-runs.ts';

afterEach(() => void vi.restoreAllMocks());

const arm = { target: {}, directoryOf: (run: number) => `run-${run}` } as Required<Arm>;

const trackRuns = (signal: AbortSignal, reported: string[]) =>
  new StoredTrackRuns({
    arms: { after: arm },
    budget: new SharedBudget([''], signal),
    signal,
    leastMs: 0,
    log: () => undefined,
    measure: () => '',
    showsFailure: (result) => result === 'invalid',
    onResult: (result) => void reported.push(result),
  });

/** The first run ends without a result, after the others have ended with theirs. */
async function endAfter(cause: 'limit' | 'interruption' | 'error', results: readonly string[]) {
  enterProject({});
  const [interruption, first] = [new AbortController(), Promise.withResolvers<'interrupted'>()];
  const moves = vi.spyOn(Runner.prototype, 'renumber').mockReturnValue();
  vi.spyOn(Runner.prototype, 'runAdmitted').mockImplementation(async function (
    this: Runner<Arm, unknown>,
    _,
    run,
    { onResult },
  ) {
    if (run === 1) return first.promise;
    this.hasRuns = true;
    onResult(results[run - 2], arm);
    return 'all';
  });
  const reported: string[] = [];
  const runs = trackRuns(interruption.signal, reported);
  for (const _ of [undefined, ...results]) runs.start({ sides: ['after'] });
  if (cause === 'interruption') interruption.abort();
  if (cause === 'error') first.reject(new UnavailableError('no engine', undefined, 'start it'));
  else first.resolve('interrupted');
  await vi.waitUntil(() => !runs.isBusy, { timeout: 60_000, interval: 1 });
  const { cutOff, error } = await runs.end();
  return { reported, moves: moves.mock.calls.map(([, from, to]) => [from, to]), cutOff: cutOff.after, error };
}

test('after the time limit, all later runs move up', async () => {
  expect(await endAfter('limit', ['valid', 'invalid'])).toEqual({
    reported: ['valid', 'invalid'],
    moves: [
      [2, 1],
      [3, 2],
    ],
    cutOff: 1,
  });
});

test.each(['interruption', 'error'] as const)('after an %s, only a failure takes another number', async (cause) => {
  expect(await endAfter(cause, ['valid', 'invalid', 'valid'])).toEqual({
    reported: ['invalid', 'valid'],
    moves: [[3, 1]],
    cutOff: 0,
    error: cause === 'error' ? expect.any(UnavailableError) : undefined,
  });
});

test('until a run has finished, one is expected to take as long as the oldest has so far', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(5000);
  vi.spyOn(Runner.prototype, 'runAdmitted').mockReturnValue(new Promise(() => undefined));
  const runs = trackRuns(new AbortController().signal, []);
  runs.start({ sides: ['after'] });
  now.mockReturnValue(7000);
  runs.start({ sides: ['after'] });
  now.mockReturnValue(8000);
  expect(runs.expectedMs()).toBe(3000);
});
