/** Seeded bugs for the properties of real systems: the Go service in primary-backup/ runs in the simulator. */
import { fileURLToPath } from 'node:url';
import type { SystemBuilds } from '../../../domain/model/systems/go-source.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { planRuns } from '../../../harness/app/options/plan-from-options.ts';
import { toRunRequest } from '../../../harness/app/options/run-request.ts';
import { chooseSubject } from '../../../harness/app/subjects/choose-subject.ts';
import type { SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { readFaults, readOptions } from '../../../harness/library/read-options.ts';
import type { RunOptions } from '../../../harness/library/types.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import type { SeededBug } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { createOpenSimSystem } from '../services/system/open-sim-system.ts';

const ADAPTER = fileURLToPath(new URL('primary-backup/adapter.mjs', import.meta.url));
/** One fault, from 2 s to 8 s. n1 is the primary until then. */
const RUN = { system: ADAPTER, cluster: 'sim', members: 3, time: '10s', faultEvery: '10s', faultFor: '6s' } as const;

/** Building and loading the program takes seconds, so the runs share it. */
let open: ReturnType<typeof createOpenSimSystem> | undefined;

export async function runPrimaryBackup(given: RunOptions): Promise<readonly PropertyResult[]> {
  const options = { ...RUN, seed: '1', ...given };
  const request = toRunRequest(readOptions(options));
  const subject = (await chooseSubject(request.subject)) as SystemSubject;
  const { first: plan } = await planRuns(subject, { ...request.planning, faults: readFaults(options) });
  open ??= createOpenSimSystem(subject.only, subject.builds as SystemBuilds, { traffic: true });
  const run = { plan, cluster: 'sim', open, deps: subject.registry.analyzerDeps } as const;
  return rerunIfStalled(() => runPlanSync(run).properties);
}

/** The runs without a flaw, by their options: several bugs have the same plan. */
const controls = new Map<string, Promise<readonly PropertyResult[]>>();

function withBug(bug: string, options: RunOptions): SeededBug['run'] {
  return (isFlawed) =>
    isFlawed
      ? runPrimaryBackup({ ...options, set: { ...options.set, 'primary-backup.bug': bug } })
      : controls.getOrInsertComputed(JSON.stringify(options), () => runPrimaryBackup(options));
}

export const BUGS: readonly SeededBug[] = [
  {
    flaw: 'backups that take the dead primary for its own successor',
    violates: ['failover'],
    run: withBug('elects-dead', { kill: 'n1' }),
  },
  {
    flaw: 'an isolated backup that promotes itself without a majority',
    violates: ['needless-failover'],
    run: withBug('elects-alone', { partition: 'n3' }),
  },
  {
    flaw: 'a backup that still redirects writes to the old primary after a failover',
    violates: ['service'],
    run: withBug('keeps-route', { kill: 'n1' }),
  },
  {
    flaw: 'a member that still refuses clients when it has regained a majority',
    violates: ['final-availability'],
    run: withBug('stays-fenced', { partition: 'n3' }),
  },
  {
    flaw: 'a split brain resolver that omits its own vote, and so shuts the majority down',
    violates: ['survival'],
    run: withBug('omits-own-vote', { partition: 'n3', set: { 'primary-backup.downAfterMs': 2000 } }),
  },
  {
    flaw: 'a member that deadlocks when a dead peer returns',
    violates: ['responsiveness'],
    run: withBug('locks-twice', { kill: 'n1' }),
  },
  {
    flaw: 'a member that ignores the cluster name in heartbeats',
    violates: ['cluster-isolation'],
    run: withBug('ignores-cluster-name', { foreignMember: 'n3' }),
  },
];
