/** Refuses the SLOs of hearsay.yaml that no scenario can measure. Nothing is built, started or contacted. */

import { type Gap, unnamedStep } from '../../../domain/slo/planned.ts';
import { stepOf } from '../../../domain/slo/scope.ts';
import type { Slo } from '../../../domain/slo/slo-file.ts';
import { UserError } from '../../../util/errors.ts';
import { planRuns } from '../../app/options/plan-from-options.ts';
import { slosForPlan } from '../../app/options/read-slo.ts';
import { namesWith } from '../../app/options/run-options.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { type PlannedRequest, unmeasurableError, unmeasurableSlos } from '../../app/support/measurable-slos.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { leavesOf } from '../../plan/steps/requested-steps.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import type { Scenario, Suite } from './suite.ts';

/** Without these, a scenario can measure at least as much, and needs nothing outside this process to be planned. */
const OF_THE_BACKEND = ['attach', 'context', 'dockerHost', 'image', ...namesWith('needsAttach')];

/** The same for all scenarios that have an SLO from one line: at the top, in an anchor or in an SLO file. */
const lineOf = ({ source, name, text }: Slo): string => `${source} ${name} ${text}`;

/** Rejects with a UserError for the first such SLO of a scenario in `selected`. */
export async function checkSlos({ scenarios: all }: Suite, { scenarios: selected }: Suite): Promise<void> {
  const scenarios = [...new Set([...selected, ...all])].filter(({ upgrade }) => upgrade === undefined);
  const shared = new Set(scenarios.flatMap(({ sharedSlos }) => sharedSlos.map(lineOf)));
  const written = scenarios
    .filter((each) => selected.includes(each))
    .flatMap((each) => [...each.sharedSlos, ...each.slos]);
  const open = new Map([...Map.groupBy(written, lineOf)].map(([line, [slo]]) => [line, slo as Slo]));
  const found = new Map<string, { readonly gap: Gap; readonly names: readonly string[] }>();
  for (const scenario of scenarios) {
    const own = new Set(scenario.slos.map(lineOf));
    const held = [...open].filter(([line]) => shared.has(line) || own.has(line));
    if (held.length === 0) continue;
    const slos = held.map(([, slo]) => slo);
    const planned = await planAlone(scenario).catch(unlessUserError);
    // A misspelt scope has a better hint.
    if (planned && selected.includes(scenario))
      await slosForPlan([...scenario.sharedSlos, ...scenario.slos], planned.planOf(1), planned.subject);
    const measured = planned && (await unmeasurableSlos(slos, planned).catch(unlessUserError));
    const gaps = slos.map((slo) => (measured === undefined ? gapInSteps(slo, scenario) : measured.get(slo)));
    for (const [index, [line]] of held.entries()) {
      const [gap, earlier] = [gaps[index], found.get(line)];
      if (gap === undefined) open.delete(line);
      else found.set(line, { gap: earlier?.gap ?? gap, names: [...(earlier?.names ?? []), scenario.name] });
    }
  }
  for (const [line, slo] of open) {
    const { gap, names } = found.get(line) as { gap: Gap; names: string[] };
    const who = names.length > 1 ? 'no scenario can' : `scenario ${names[0]} cannot`;
    throw unmeasurableError(`${slo.source}: ${who}`, slo, gap);
  }
}

/** The subject may not have been built yet. Any mistake in the scenario shows when it is planned for its runs. */
function unlessUserError(error: unknown): undefined {
  if (!(error instanceof UserError)) throw error;
}

async function planAlone({ options: given }: Scenario): Promise<PlannedRequest> {
  const options = Object.fromEntries(Object.entries(given).filter(([name]) => !OF_THE_BACKEND.includes(name)));
  const cluster = given.cluster === 'sim' ? 'sim' : undefined;
  const seed = given.seed ?? (given.plan === undefined ? '1' : undefined);
  const { subject: named, request } = await resolveOptions({ ...options, cluster, seed });
  const { first, at: planOf } = await planRuns(named, request.planning, VARIANT_COUNT);
  const subject = subjectOf(first, named);
  return { subject, planOf, planning: request.planning, cluster: given.cluster ?? subject.defaults.cluster };
}

/** The names of the steps are known without the subject. */
function gapInSteps(slo: Slo, { options: { steps, plan } }: Scenario): Gap | undefined {
  const name = stepOf(slo);
  if (name === undefined || plan !== undefined) return undefined;
  const leaves = steps === undefined ? [] : parseSteps(steps).flatMap(leavesOf);
  return leaves.some((one) => 'as' in one && one.as === name) ? undefined : unnamedStep(name);
}
