/** Worker thread for a search of a system in the simulator. The pool calls its functions by name. */

import { Tinypool } from 'tinypool';
import { preloadSubjects } from '../../../../harness/app/protocol-registry.ts';
import { EXTENSIONS } from '../../../../harness/builtins.ts';
import { keepingUserError } from '../../../../harness/model/errors.ts';
import { installExtensions } from '../../../../harness/model/extension-point.ts';
import { isSameForm } from '../../../../harness/slo/expected-failures.ts';
import { sendConsoleToStderr } from '../../../../harness/subjects/protocols/console-to-stderr.ts';
import { takeCodeCoverage } from '../../../go/services/build/build-service.ts';
import { type BatchTask, runTrials } from '../../batch.ts';
import { FEW_REGENERATED, type ShrinkResult, shrink as shrinkPlan } from '../../shrink/shrink.ts';
import type { SearchTally } from '../../tally.ts';
import type { ShrinkTask } from '../pool.ts';
import { SystemTrials } from './system-trials.ts';

sendConsoleToStderr();
await installExtensions(EXTENSIONS);
await preloadSubjects();
const system = await SystemTrials.load(Tinypool.workerData);

export function search(task: BatchTask): SearchTally {
  const tally = keepingUserError(() => runTrials(task, (seed) => system.generate(task.space, seed), system.deps));
  return { ...tally, code: takeCodeCoverage(system.subject.builds?.go) };
}

export function shrink({ plan, property, expect, timeoutMs }: ShrinkTask): ShrinkResult {
  const endAt = performance.now() + timeoutMs;
  const violationsBy = (each: ShrinkTask['plan']) =>
    system.violationsBy(each, false, expect).filter(({ name }) => name === property);
  const original = expect && violationsBy(plan)[0];
  return shrinkPlan({
    plan,
    fails: (candidate) =>
      violationsBy(candidate).some((found) => original === undefined || isSameForm(original, found)),
    maxRuns: Infinity,
    maxRegenerated: FEW_REGENERATED,
    isOver: () => performance.now() >= endAt,
  });
}
