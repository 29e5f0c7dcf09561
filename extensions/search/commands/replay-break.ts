/** `hearsay replay PLAN --break`: stops a simulated run at the step that violates a property. */

import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { causeOf } from '../../../harness/app/explain/failure-cause.ts';
import { messagesOf, violatedIn } from '../../../harness/app/explain/violation-context.ts';
import { flagOf } from '../../../harness/app/options/flag-names.ts';
import { readPlanOrRun } from '../../../harness/app/options/read-plan-argument.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { subjectOf } from '../../../harness/app/subjects/choose-subject.ts';
import { protocolSubject } from '../../../harness/app/subjects/protocols.ts';
import { caveatLines, caveatsOfPlan } from '../../../harness/app/text/caveat-lines.ts';
import type { BreakFlags } from '../../../harness/cli/extension-points.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import { UserError } from '../../../util/errors.ts';
import { withGoBuilds } from '../../go/subject/go-builds.ts';
import { nodes } from '../../maelstrom/declaration.ts';
import { recordMessageBodies } from '../../maelstrom/subject/open-maelstrom-sim.ts';
import { asProtocolPlan, withProgram } from '../../maelstrom/subject/program-as-protocol.ts';
import { breakAtStep } from '../explain/breakpoint.ts';
import { findViolatingStep, type ViolatingStep } from '../explain/find-violating-step.ts';
import { traceRun } from '../explain/step-tracer.ts';

const STEP_HEADINGS: Readonly<Record<ViolatingStep['role'], string>> = {
  violates: 'This step violates it:',
  'last-send': 'No single message violates it. This step sent the value for the last time:',
  'last-witnessed': 'No single message violates it. It began with this step:',
  'last-change': 'No single message violates it. After this step, these views never changed again:',
};

/**
 * Simulates the plan, prints the step that violates the property, and returns the exit code. Rejects with a UserError.
 */
export async function replayBreak(
  path: string,
  flags: BreakFlags,
  loaded: ProtocolSet,
  log: (line: string) => void,
): Promise<number> {
  const { property: requested, program: node, cluster = 'sim', binary, upgradeTo, break: _, ...others } = flags;
  const [extraFlag] = Object.keys(others);
  if (extraFlag !== undefined) {
    const flag = flagOf(extraFlag);
    throw new UserError('--break cannot be combined with this flag', flag, 'leave one of them out');
  }
  if (cluster !== 'sim')
    throw new UserError('--break needs the simulator', `--cluster ${cluster}`, 'use --cluster sim');
  const declared = withProgram(loaded, node);
  const simulated = protocolSubject(declared);
  const { plan: loadedPlan, property: fileProperty } = await readPlanOrRun(path, simulated.registry.catalog);
  const plan = node === undefined ? loadedPlan : asProtocolPlan(loadedPlan);
  const systemName = subjectOf(plan, simulated).only?.name;
  if (systemName !== undefined) {
    const hint =
      systemName === nodes.name ? 'pass the program with --program' : 'leave out --break, and read the report';
    throw new UserError('--break needs a protocol or a program in the simulator', systemName, hint);
  }

  const names = plan.channels.map(({ protocol }) => protocol);
  const protocols = withGoBuilds(declared, { protocols: names, binary, upgradeTo: upgradeTo?.join(',') });
  const propertyName = requested ?? fileProperty;
  const isProgram = node !== undefined;
  const { recorded, run } = rerunIfStalled(() => {
    const { recorded, tap } = recordMessageBodies();
    return { recorded, run: traceRun(plan, protocols.analyzerDeps, isProgram ? { tap } : {}) };
  });
  for (const line of caveatLines(caveatsOfPlan(plan, protocols))) log(line);
  const relevant = run.properties.filter(({ name }) => propertyName === undefined || name === propertyName);
  const violated = violatedIn({ properties: relevant });
  if (violated === undefined) {
    log(`the plan does not violate ${propertyName ?? 'any property'} in the simulator`);
    return exitCodeFor({ unknown: relevant.some(({ verdict }) => verdict === 'unknown') });
  }
  const { lines } = run;
  const { property, trace, step } = findViolatingStep(plan, protocols.analyzerDeps, run, violated, (result) =>
    isProgram ? messagesOf(plan, { properties: [result] }, recorded, lines).trace : undefined,
  );
  log(`${property.name} violated: ${property.witness?.summary.split('\n')[0] ?? property.reason}`);
  const cause = causeOf(property, { plan, lines, trace })?.text;
  if (cause !== undefined) log(cause);
  log(
    step === undefined
      ? 'No single message violates it, and no member’s step relates to it.'
      : STEP_HEADINGS[step.role],
  );
  if (step !== undefined) rerunIfStalled(() => breakAtStep(plan, protocols.analyzerDeps, step.index, run, log));
  return exitCodeFor({ invalid: true });
}
