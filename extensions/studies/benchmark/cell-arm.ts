/** A benchmark's cell as an arm of an experiment. */
import { join } from 'node:path';
import { checkPlacement } from '../../../harness/app/options/plan-from-options.ts';
import { identifyBuild } from '../../../harness/app/subjects/build-identity.ts';
import { subjectOf } from '../../../harness/app/subjects/choose-subject.ts';
import type { Arm } from '../../../harness/gates/runner/arm.ts';
import type { Build } from '../../../harness/model/build.ts';
import { UserError } from '../../../harness/model/errors.ts';
import { planOf } from './cell-plan.ts';
import { type BenchmarkCell, type ContenderSetup, runDirectory } from './cells.ts';

export interface CellArm extends Arm {
  readonly cell: BenchmarkCell;
  readonly tested?: { readonly build: Build; readonly version: string | undefined };
  directoryOf(run: number): string;
}

/** If the cell cannot be planned or built, each of its runs fails with that error, and the other cells go on. */
export async function cellArm(cell: BenchmarkCell, setup: ContenderSetup, runs: number, out: string): Promise<CellArm> {
  const { contender, scenario, column } = cell;
  const arm: CellArm = {
    cell,
    target: setup,
    planOf: (run) => planOf(cell, setup.subject, { run, runs }),
    directoryOf: (run) => join(out, runDirectory(cell, run)),
    labelOf: (run) => `${contender.title}, ${scenario.name}, ${column}, run ${run}`,
  };
  try {
    checkPlacement({}, setup.cluster, scenario.members);
    const plan = await arm.planOf(1);
    const subject = subjectOf(plan, setup.subject);
    const tested = { build: await identifyBuild(subject, plan), version: await subject.version?.() };
    return { ...arm, target: { ...setup, subject }, build: tested.build.digest, tested };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { ...arm, planOf: () => Promise.reject(error) };
  }
}
