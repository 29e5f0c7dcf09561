/** Plans and validates `--message-size`. */

import { conditionsOf } from '../../domain/model/claims/conditions.ts';
import { declarationOf, MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { Plan, PlannedChannel, PlannedWorkload } from '../../domain/model/plan.ts';
import { carriedValue, SIZED_WORKLOADS } from '../../domain/model/plans/message-size.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import { UserError } from '../../util/errors.ts';
import { listed } from '../../util/format.ts';
import { bytesText } from '../../util/units.ts';

/** Printable ASCII that fits into the smallest size, with the prefixes of sized-values.ts and of a run. */
const SHORT_VALUE = /^[ -~]{1,44}$/;

const sizedAmong = (workloads: readonly string[]): string[] =>
  workloads.filter((name) => SIZED_WORKLOADS.includes(name));

const workloadsOn = (workloads: readonly PlannedWorkload[], { name }: PlannedChannel): string[] =>
  sizedAmong(workloads.filter(({ channel }) => channel === name).map((workload) => workload.name));

/** Returns why no value can have a size, or undefined if one can. */
export function whyNoValues(protocols: readonly AnyDeclaration[]): string | undefined {
  if (protocols.some(({ name }) => name === MAELSTROM_PROTOCOL)) return "Maelstrom's workloads send numbers";
  if (protocols.some(({ workloads }) => sizedAmong(workloads).length > 0)) return undefined;
  return `it is only for the workloads ${listed(SIZED_WORKLOADS)}`;
}

/** Sets the size on each channel that has broadcasts or writes. Throws a UserError if none has. */
export function withMessageSize(
  messageBytes: number | undefined,
  { channels, workloads }: Pick<Plan, 'channels' | 'workloads'>,
  protocols: readonly AnyDeclaration[],
): Plan['channels'] {
  if (messageBytes === undefined) return channels;
  const why = whyNoValues(protocols);
  if (why !== undefined) throw new UserError(`--message-size has no effect: ${why}`, undefined, 'leave it out');
  if (sizedAmong(workloads.map(({ name }) => name)).length === 0) {
    const hint = `use --workload ${listed(sizedAmong(protocols.flatMap((one) => one.workloads)), 'or')}`;
    throw new UserError('--message-size has no effect without broadcasts or writes', undefined, hint);
  }
  return channels.map((one) => (workloadsOn(workloads, one).length > 0 ? { ...one, messageBytes } : one));
}

/** Throws a UserError for a size beyond a subject's limit. Call it once the plan has the system's configuration. */
export function checkMessageSize(plan: Plan, protocols: readonly AnyDeclaration[]): void {
  const problem = messageSizeProblem(plan, protocols);
  if (problem !== undefined) throw new UserError(`--message-size ${problem.what}`, problem.given, problem.hint);
}

export function messageSizeProblem(plan: Plan, protocols: readonly AnyDeclaration[]): FaultProblem | undefined {
  for (const [index, channel] of plan.channels.entries()) {
    const { name, messageBytes, settings, attached } = channel;
    const protocol = declarationOf(channel, protocols);
    if (messageBytes === undefined || protocol === undefined) continue;
    const at = `channels[${index}].messageBytes`;
    const why = whyNoValues([protocol]);
    if (why !== undefined) return { at, what: `has no effect: ${why}`, given: undefined, hint: 'remove it' };
    // Attached members may be configured with other limits.
    for (const workload of attached === undefined ? workloadsOn(plan.workloads, channel) : []) {
      const limit = protocol.messageLimit?.(settings, conditionsOf(plan, 'local'), workload);
      if (limit === undefined || messageBytes <= limit.maxBytes) continue;
      const what = `is too large for ${name}: ${limit.reason}`;
      return { at, what, given: bytesText(messageBytes), hint: `use at most ${limit.maxBytes}B` };
    }
    const long = plan.operations.findIndex((operation) => {
      const value = operation.channel === name ? carriedValue(operation) : undefined;
      return value !== undefined && !(typeof value === 'string' && SHORT_VALUE.test(value));
    });
    const hint = 'write up to 44 ASCII characters, which the run expands to messageBytes';
    if (long >= 0) return { at: `operations[${long}].value`, what: 'is not a short text', given: undefined, hint };
  }
  return undefined;
}
