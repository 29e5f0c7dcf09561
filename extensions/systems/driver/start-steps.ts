/** Finds the operator step that a member's start is part of, such as taking over the place of a dead member. */

import { isOperatorFault } from '../../../harness/model/operator-steps.ts';
import type { AnySystem, Member } from '../../../harness/model/system.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

export class StartSteps {
  readonly #steps: NonNullable<AnySystem['operatorSteps']>;
  /** Each member's address at its latest start. */
  readonly #addresses = new Map<string, string>();
  /** By group, or else by fault, and by member: the address of the replaced member, which stays the same for a retry. */
  readonly #replaced = new Map<string, string | undefined>();

  constructor({ operatorSteps = {} }: Pick<AnySystem, 'operatorSteps'>) {
    this.#steps = operatorSteps;
  }

  /** Call at each start of a member, with the faults that are active then. */
  of({ name, address }: Pick<Member, 'name' | 'address'>, active: readonly PlannedFault[] = []): Member['step'] {
    const fault = active
      .filter(isOperatorFault)
      .findLast(({ step, targets }) => this.#steps[step]?.timing === 'at-start' && targets.includes(name));
    const replaces = fault?.replaces ?? name;
    const key = `${fault?.group ?? fault?.id} ${replaces}`;
    if (fault !== undefined && !this.#replaced.has(key)) this.#replaced.set(key, this.#addresses.get(replaces));
    this.#addresses.set(name, address);
    if (fault === undefined) return undefined;
    return {
      name: fault.step,
      fault: fault.id,
      replaces: { name: replaces, address: this.#replaced.get(key) ?? address },
    };
  }
}
