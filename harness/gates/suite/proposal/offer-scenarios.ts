/** Chooses the standard scenarios that `init` offers to an existing file. */

import { UserError } from '../../../../util/errors.ts';
import { targetableServers } from '../../../app/options/plan-from-options.ts';
import { resolveOptions } from '../../../library/resolve-options.ts';
import type { Scenario } from '../suite.ts';
import type { Alternatives } from './alternatives.ts';
import { type Options, outageScenario, standardScenarios } from './standard-scenarios.ts';
import { upgradeScenario } from './upgrade-scenario.ts';

/** Each is offered unless a scenario has its name, or already does its job. */
const OFFERED: Readonly<Record<string, (options: Options, scenario: Scenario) => boolean>> = {
  'repeated-partition': ({ steps }, { name }) => name === 'partition' && steps !== undefined,
  'repeated-crash': ({ steps }, { name }) => name === 'crash' && steps !== undefined,
  bridge: ({ partition }) => partition === 'bridge',
  'brief-isolation': () => false,
  'join-leave': ({ scale, churn }) => (scale ?? churn) !== undefined,
  connections: ({ tcpFault }) => tcpFault !== undefined,
  'second-fault': ({ secondFault }) => secondFault !== undefined,
  'large-values': ({ messageSize }) => messageSize !== undefined,
  backpressure: ({ messageSize, partition }) => messageSize !== undefined && partition !== undefined,
  upgrade: (_, { upgrade }) => upgrade !== undefined,
};

/** A subject that cannot be loaded is reported later. */
const outageNames = (shared: Options): Promise<string[]> =>
  resolveOptions(shared).then(
    ({ subject }) => targetableServers(subject).map(outageScenario),
    () => [],
  );

/** `shared` has the options at the top of the file. */
export async function offeredScenarios(shared: Options, own: readonly Scenario[]): Promise<Alternatives> {
  const missing = [...Object.keys(OFFERED), ...(shared.attach === undefined ? await outageNames(shared) : [])].filter(
    (name) => !own.some((each) => each.name.toLowerCase() === name || OFFERED[name]?.(each.options, each)),
  );
  // A cluster that is not hearsay's own gets only the faults that its owner asked for.
  if (missing.length === 0 || shared.attach !== undefined) return {};
  if (shared.loss !== undefined) return { 'new scenarios': 'the loss at the top of the file would apply' };
  try {
    const standard = Object.entries({ ...(await standardScenarios(shared)), ...(await upgradeScenario(shared)) });
    const repeated = standard.flatMap(([name, each]) => {
      const withSteps = typeof each === 'string' ? [] : each.filter(({ options }) => options.steps !== undefined);
      return withSteps.length === 0 ? [] : [[`repeated-${name}`, withSteps] as const];
    });
    return Object.fromEntries([...repeated, ...standard].filter(([name]) => missing.includes(name)));
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { 'new scenarios': `the options at the top of the file are no scenario: ${error.message}` };
  }
}
