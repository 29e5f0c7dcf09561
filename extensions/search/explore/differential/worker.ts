/** Worker thread for a differential search. The pool calls these functions by name. */

import { preloadSubjects } from '../../../../harness/app/protocol-registry.ts';
import { EXTENSIONS } from '../../../../harness/builtins.ts';
import { type Api, commonApi } from '../../../../harness/model/api.ts';
import { rethrowToParent, UserError } from '../../../../harness/model/errors.ts';
import { installExtensions } from '../../../../harness/model/extension-point.ts';
import { sendConsoleToStderr } from '../../../../harness/subjects/protocols/console-to-stderr.ts';
import { takeCodeCoverage } from '../../../go/services/build/build-service.ts';
import { servicePart } from '../../../go/subject/service-part.ts';
import { discoverApi } from '../../api/discover.ts';
import { trialSeed } from '../../batch.ts';
import type { PairTask } from '../../differential/pair.ts';
import { runPair, type TalliedPair } from '../../differential/run-pair.ts';
import type { SearchedBuilds } from '../../explore-file.ts';
import { withoutFaults } from '../../systems/triage.ts';
import { type ComparisonTask, type LoadedBuilds, loadBuilds } from './builds.ts';

const MAX_PLAN_ATTEMPTS = 100;

sendConsoleToStderr();
await installExtensions(EXTENSIONS);
await preloadSubjects();

/** A thread serves one search. */
let loading: Promise<LoadedBuilds> | undefined;

function withLoaded<T>({ builds, space }: ComparisonTask, use: (loaded: LoadedBuilds) => T | Promise<T>): Promise<T> {
  loading ??= loadBuilds(builds, space);
  return loading.then(use).catch(rethrowToParent);
}

/** Loads the builds, and resolves to the part of the old one's API that the new one declares too. */
export function prepareBuilds(task: ComparisonTask): Promise<Api | undefined> {
  const { api, ...space } = task.space;
  return withLoaded(task, (loaded) => {
    for (let trial = 0; api !== undefined && trial < MAX_PLAN_ATTEMPTS; trial++) {
      const plan = loaded.generate(space, trialSeed(task.seed, trial));
      if (plan === undefined) continue;
      try {
        const faultFree = withoutFaults(
          plan,
          plan.faults.map(({ id }) => id),
        );
        return commonApi(api, discoverApi(faultFree, loaded.new));
      } catch (error) {
        // A build that cannot start is a finding, which the trials make.
        if (error instanceof UserError) return undefined;
        throw error;
      }
    }
    return undefined;
  });
}

export function identifyBuilds(task: ComparisonTask): Promise<SearchedBuilds | undefined> {
  return withLoaded(
    task,
    async ({ sources }) =>
      sources.old && sources.new && { tested: await servicePart(sources.new), against: await servicePart(sources.old) },
  );
}

export function pair(task: ComparisonTask & PairTask): Promise<TalliedPair | undefined> {
  return withLoaded(task, (loaded) => {
    const plan = loaded.generate(task.space, trialSeed(task.seed, task.trial));
    const result = plan && runPair(plan, task, task.space, loaded);
    return result && { ...result, tally: { ...result.tally, code: takeCodeCoverage(loaded.sources.new) } };
  });
}
