/** Validates an operation of a plan that calls the subject's API. */

import { isRecord } from '../../domain/facts/data-fields.ts';
import { isProgram, isSystem } from '../../domain/model/claims/declarations.ts';
import type { PlannedOperation } from '../../domain/model/plan.ts';
import { API_WORKLOAD, CALL_API, CALL_LIMITS } from '../../domain/model/systems/api.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';

export function callProblem(
  { f, value, channel }: PlannedOperation,
  subject: AnyDeclaration | undefined,
): FaultProblem | undefined {
  if (subject === undefined || !(isProgram(subject) || isSystem(subject)))
    return {
      at: 'channel',
      what: 'has no actions',
      given: channel,
      hint: 'name a Go service or a system, or remove the operation',
    };
  if (f !== CALL_API)
    return { at: 'f', what: `is not an operation of ${API_WORKLOAD}`, given: f, hint: `use ${CALL_API}` };
  const fields = isRecord(value) ? value : {};
  const problem = (name: string, what: string): FaultProblem => ({
    at: `value.${name}`,
    what,
    given: JSON.stringify(fields[name]),
    hint: 'for example: {"action": "Ping", "peer": "n2", "count": 1, "size": 0, "seed": 1}',
  });
  for (const name of ['action', 'peer']) if (typeof fields[name] !== 'string') return problem(name, 'is not a name');
  for (const [name, max] of Object.entries(CALL_LIMITS)) {
    const [number, min] = [fields[name] as number, name === 'count' ? 1 : 0];
    if (!Number.isInteger(number) || number < min || number > max)
      return problem(name, `is not an integer from ${min} to ${max}`);
  }
  return undefined;
}
