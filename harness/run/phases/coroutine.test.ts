import { expect, it } from 'vitest';
import { type Coroutine, runCoroutine } from './coroutine.ts';

function twoSteps(isCancelled: () => boolean) {
  const log: string[] = [];
  const resumers: (() => void)[] = [];
  function* steps(): Coroutine {
    for (const name of ['first', 'second']) {
      yield (resume) => void resumers.push(resume);
      log.push(name);
    }
  }
  runCoroutine(steps(), isCancelled);
  return { log, resume: (step: number) => resumers[step]?.() };
}

it('resumes synchronously, and once for each step', () => {
  const { log, resume } = twoSteps(() => false);
  resume(0);
  resume(0);
  expect(log).toEqual(['first']);
  resume(1);
  expect(log).toEqual(['first', 'second']);
});

it('does not resume once it is cancelled', () => {
  let isCancelled = false;
  const { log, resume } = twoSteps(() => isCancelled);
  isCancelled = true;
  resume(0);
  expect(log).toEqual([]);
});
