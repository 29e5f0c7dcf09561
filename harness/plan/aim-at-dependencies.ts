/** Turns the faults and steps whose target is a server of the adapter's `dependsOn` into faults of that dependency. */

import type { RequestedNemesis } from '../../nemesis/contract/nemesis.ts';
import { type DependencyFault, WRAPPER_FIELDS } from '../../nemesis/dependency.ts';
import { DEPENDENCY_KINDS } from '../../nemesis/registry.ts';
import { describeTargets, type TargetSpec } from '../../nemesis/targets.ts';
import { UserError } from '../../util/errors.ts';
import type { RequestedFault } from './requested-fault.ts';
import { atStep, type RequestedStep, type RequestedTargets, type StepOf } from './steps/requested-steps.ts';

const ANY_MEMBER: TargetSpec = { type: 'one' };
const OWN_TARGETS = ['kill', 'pause', 'slow', 'partition'];

/** Throws a UserError if the targets have a server beside anything else. */
function serverIn(targets: unknown, servers: readonly string[]): string | undefined {
  const spec = targets as TargetSpec | undefined;
  const names = spec?.type === 'names' ? spec.names : spec?.type === 'role' ? [spec.role] : [];
  const server = names.find((name) => servers.includes(name));
  if (spec === undefined || server === undefined || (spec.type === 'names' && names.length === 1)) return server;
  const hint = `write ${server} alone, or a step such as partition: { between: [${server}, minority] }`;
  throw new UserError('a dependency must be the only target', describeTargets(spec), hint);
}

function wrap({ nemesis, argument }: RequestedFault, server: string, direction?: 'in' | 'out'): RequestedFault {
  const { type } = nemesis;
  if (!DEPENDENCY_KINDS.some((kind) => kind.type === type))
    throw new UserError(`--${type} cannot target a dependency`, server, 'use kill, pause, slow or a network fault');
  const wrapper: RequestedNemesis<DependencyFault> = {
    ...nemesis,
    needs: [...nemesis.needs, 'dependencies'],
    plan(_, context) {
      if (context.withoutState && type === 'kill')
        throw new UserError('a dependency restarts with its state', server, 'leave out --restart-without-state');
      // Two members are enough for any fault, and none of them remains in the result.
      const drafts = nemesis.plan(OWN_TARGETS.includes(type) ? ANY_MEMBER : argument, {
        ...context,
        members: ['a', 'b'],
      });
      return drafts.map(({ atMs, untilMs, ...fields }) => {
        const own = Object.fromEntries(Object.entries(fields).filter(([field]) => !WRAPPER_FIELDS.includes(field)));
        const [targets, fault] = [[...(context.takenNames ?? context.members)], { ...own, type }];
        return { type: 'dependency', atMs, untilMs, server, targets, fault, ...(direction && { direction }) };
      });
    },
  };
  return { nemesis: wrapper, argument };
}

export function faultAtDependency(fault: RequestedFault, servers: readonly string[]): RequestedFault {
  const server = serverIn(fault.at, servers) ?? serverIn(fault.argument, servers);
  return server === undefined ? fault : wrap(fault, server);
}

export function stepsAtDependencies(steps: readonly RequestedStep[], servers: readonly string[]): RequestedStep[] {
  return steps.map((one) => {
    if ('steps' in one) return { ...one, steps: stepsAtDependencies(one.steps, servers) };
    return one.type === 'inject' ? atStep(one, () => injectionAtDependency(one, servers)) : one;
  });
}

/** The members at the other end of its links become the step's victims. Without that end, all members are affected. */
function injectionAtDependency(one: StepOf<'inject'>, servers: readonly string[]): RequestedStep {
  const { fault, select, fields = {} } = one;
  if (fault === undefined || select === undefined || 'shape' in select) return one;
  const serverAt = (end: RequestedTargets | undefined) => serverIn(end?.targets, servers);
  const [near, far] = [serverAt(select.members), serverAt(select.peers)];
  const server = near ?? far;
  if (server === undefined) return one;
  const [own, others] = near ? [select.members, select.peers] : [select.peers, select.members];
  if ((near && far) || own?.except)
    throw new UserError('a dependency must be the only target at its end', server, 'name members at the other end');
  if ('restart' in fields) throw new UserError('a dependency always returns', 'permanent', 'remove it');
  const reversed = select.direction && ({ in: 'out', out: 'in' } as const)[select.direction];
  return {
    ...one,
    fault: wrap(fault, server, near ? select.direction : reversed),
    select: others && { members: others },
  };
}
