/**
 * Searches a real system for failures: runs random plans, and triages each new kind of failure until its rate is known
 * and a control shows which fault it needs. If plans use shortened timeouts, each failure is also retried at the
 * system's defaults. The caller supplies the clock and the clusters.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { definitionOf } from '../../../domain/model/properties/catalogue.ts';
import { AdaptiveLimiter } from '../../../harness/run/adaptive-limiter.ts';
import { addCoverage, coverageOf } from '../coverage.ts';
import { withKillsFor } from '../generate/host-failures.ts';
import { searchLoop } from '../search-loop.ts';
import { addExpectations } from '../tally.ts';
import { tookEffect } from '../trial.ts';
import { isOverload, kindsOf, occurrenceIn, outcomeOf, type SystemRun, violatedIn } from './outcome.ts';
import type { SystemSearchEnv } from './search-environment.ts';
import type { SearchFinding, SearchRecord } from './search-record.ts';
import { retryAtDefaults, triage } from './triage.ts';

const MAX_UNKNOWN_REASONS = 20;
/** Give up after this many consecutive clusters fail to start. */
const MAX_NOT_STARTED = 10;

/**
 * Runs the search, updating `record` and its findings (`finds`) in place. Unless `all` is set, it stops at the first
 * newly confirmed (`sure`) failure. Returns the reason if it had to give up, and otherwise undefined.
 */
export async function searchSystem(
  env: SystemSearchEnv,
  record: SearchRecord,
  all: boolean,
): Promise<string | undefined> {
  const limiter = new AdaptiveLimiter(env.maxClusters);
  const isConfirmed = ({ state }: SearchFinding): boolean => state === 'sure';
  const confirmedAtStart = new Set(record.finds.filter(isConfirmed).map((finding) => finding.drawn));
  let notStarted = 0;
  const isDone = (): boolean =>
    env.isOver() ||
    notStarted >= MAX_NOT_STARTED ||
    (!all && record.finds.some((finding) => isConfirmed(finding) && !confirmedAtStart.has(finding.drawn)));
  const isNew = ({ state }: SearchFinding): boolean => state === 'new';
  const runRandomPlan = async (): Promise<void> => {
    const number = record.next++;
    const plan = env.generate(number);
    const run = await limiter.run(() => env.run(plan, 'reuse'), isOverload);
    if (run === undefined) {
      record.next = Math.min(record.next, number);
      return;
    }
    notStarted = run === 'not started' ? notStarted + 1 : 0;
    recordRun(env, record, number, plan, run);
    env.onChange(record);
  };
  const retryAllAtDefaults = async (): Promise<void> => {
    for (const finding of record.finds.filter((one) => isConfirmed(one) && one.atDefaults === undefined)) {
      const confirmed = await retryAtDefaults(finding, { env, record, limiter });
      record.finds = record.finds.map((other) => (other === finding ? confirmed : other));
      env.onChange(record);
    }
  };
  // A resumed search may have findings that were not yet retried at the default settings.
  await retryAllAtDefaults();
  while (!isDone()) {
    await searchLoop(env.maxClusters, () => (isDone() || record.finds.some(isNew) ? undefined : runRandomPlan()));
    for (const finding of record.finds.filter(isNew)) {
      if (isDone()) break;
      // The finding may have been merged into another one in the meantime.
      if (!record.finds.includes(finding)) continue;
      const triaged = await triage(finding, { env, record, limiter });
      record.finds = record.finds.map((other) => (other === finding ? triaged : other));
      mergeDuplicates(record, env);
      env.onChange(record);
      await retryAllAtDefaults();
    }
  }
  return notStarted < MAX_NOT_STARTED ? undefined : `${notStarted} clusters in a row did not start`;
}

type SystemRunResult = SystemRun | 'not started';

function recordRun(env: SystemSearchEnv, record: SearchRecord, number: number, plan: Plan, run: SystemRunResult): void {
  const outcome = outcomeOf(run);
  record[outcome]++;
  record.runs++;
  if (run === 'not started') return;
  if (outcome !== 'void') {
    addExpectations(record, run);
    const effective = plan.faults.filter(({ id }) => tookEffect(id, run.properties));
    // The summary lists deployments by their flags, as `--faults` does.
    const kinds = Object.fromEntries(kindsOf({ faults: effective }).map((kind) => [kind, 1]));
    addCoverage(record.coverage, { ...coverageOf(effective), kinds, sometimes: {} });
  }
  if (outcome === 'unknown' && record.unclear.length < MAX_UNKNOWN_REASONS) {
    const why = run.properties.find(
      ({ name, verdict }) => verdict === 'unknown' && !definitionOf(name).needsFaultEffect,
    );
    record.unclear.push(`plan ${number}: ${why?.name}: ${why?.reason}`);
  }
  const violated = violatedIn(run).map(({ name }) => name);
  const known = record.finds.filter((finding) => violated.includes(finding.property) && explains(finding, plan));
  record.finds = record.finds.map((finding) =>
    known.includes(finding) ? { ...finding, count: finding.count + 1 } : finding,
  );
  // A finding that did not reproduce (state `once`) does not count as known: now that it has recurred, it is worth
  // triaging.
  const property = violated.find((name) =>
    known.every((finding) => finding.property !== name || finding.state === 'once'),
  );
  if (property === undefined) {
    env.drop(run);
    return;
  }
  const earlier = record.finds.find(
    (finding) => finding.property === property && finding.state === 'once' && explains(finding, plan),
  );
  if (earlier !== undefined) env.drop(earlier.seen);
  record.finds = record.finds.filter((finding) => finding !== earlier);
  record.finds.push({
    property,
    drawn: number,
    plan,
    rate: { broken: 1, runs: 1 },
    state: 'new',
    count: earlier?.count ?? 1,
    seen: occurrenceIn(run, property),
  });
}

/**
 * Whether `plan` has all fault kinds of the finding's plan, so that the finding can explain a violation of the same
 * property.
 */
function explains({ plan: small }: SearchFinding, plan: Plan): boolean {
  const kinds = kindsOf(plan);
  // A host failure includes a kill.
  return kindsOf(small).every((kind) => kinds.includes(kind) || withKillsFor(kinds)?.includes(kind));
}

/**
 * Merges findings of one property if the fault kinds of a confirmed (`sure`) one are a subset of the other's. The
 * confirmed one is kept.
 */
function mergeDuplicates(record: SearchRecord, env: SystemSearchEnv): void {
  const covers = (one: SearchFinding, other: SearchFinding): boolean =>
    one.state === 'sure' && one.property === other.property && explains(one, other.plan);
  const merged: SearchFinding[] = [];
  for (const finding of record.finds) {
    const at = merged.findIndex((other) => covers(other, finding) || covers(finding, other));
    const known = merged[at];
    if (known === undefined) {
      merged.push(finding);
      continue;
    }
    const [kept, other] = covers(known, finding) ? [known, finding] : [finding, known];
    merged[at] = { ...kept, count: known.count + finding.count };
    env.drop(other.seen);
  }
  record.finds = merged;
}
