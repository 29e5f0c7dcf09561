/** Refuses the arguments that a step of `startCluster` would ignore. */
import { inspect } from 'node:util';
import { UserError } from '../../util/errors.ts';
import type { StepName } from './messages.ts';

/** Returns the step's argument. A step may be a callback, so what `map` or a test hook passes is no mistake. */
export function soleArgument(name: StepName, given: readonly unknown[]): unknown {
  const [first, second, third] = given;
  const text = (): string => given.map((one) => inspect(one, { breakLength: Infinity })).join(', ');
  if (name === 'heal') {
    if (typeof first !== 'string' && !(Array.isArray(first) && typeof first[0] === 'string')) return undefined;
    throw new UserError(
      'heal() ends all faults, and takes no members',
      text(),
      'omit them, or call restart() or resume()',
    );
  }
  if (second === undefined || (typeof second === 'number' && Array.isArray(third))) return first;
  const hint = {
    inject: "pass one object, such as { loss: 0.1, kill: 'n1' }",
    partition: "pass the members to isolate from all others, such as ['n1', 'n2'], or { between: ['n1', 'n2'] }",
    wait: "pass one object, such as { until: 'ready', within: '10s' }",
  }[name as string];
  throw new UserError(`${name}() takes one argument`, text(), hint ?? "pass a list, such as ['n1', 'n2']");
}
