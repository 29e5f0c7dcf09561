/**
 * Refuses a `--set` that would have no effect. Settings in a plan file are not checked, because a plan lists all of
 * them.
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { AnyDeclaration, SettingContext } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';
import type { SettingOverride } from './plan-request.ts';

/** `protocols[i]` is the protocol of the plan's `channels[i]`. Throws a UserError. */
export function refuseIgnoredSettings(
  { channels, workloads }: Pick<Plan, 'channels' | 'workloads'>,
  protocols: readonly AnyDeclaration[],
  overrides: readonly SettingOverride[],
  context: SettingContext,
): void {
  for (const [index, { name, settings }] of channels.entries()) {
    const names = workloads.filter(({ channel }) => channel === name).map((workload) => workload.name);
    const ignored = protocols[index]?.ignoredSettings?.(settings, names, context) ?? {};
    for (const { protocol, key, text } of overrides.filter(({ isReported }) => isReported !== true)) {
      const reason = protocol === protocols[index]?.name ? ignored[key] : undefined;
      if (reason !== undefined)
        throw new UserError(`--set ${protocol}.${key} has no effect: ${reason}`, text, 'omit it');
    }
  }
}
