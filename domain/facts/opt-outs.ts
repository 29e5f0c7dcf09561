/** The exemptions that no checker sees, because the subject's declaration takes their cases out beforehand. */

import { mask } from '../../util/mask.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { RunVerdict } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { deliberateExitOf } from './timeline/uptimes.ts';

export function optOutsOf({ plan, channels, timeline }: CheckContext): Pick<RunVerdict, 'exemptions'> {
  const exemptions: NonNullable<RunVerdict['exemptions']>[number][] = [];
  for (const { name: channel, claims } of channels) {
    const unclaimed = { channel, cause: 'unclaimed', fromMs: 0 } as const;
    for (const { property, strength, statement = 'not claimed' } of claims)
      if (strength === 'none') exemptions.push({ property, ...unclaimed, why: mask(statement) });
    if (plan.systemData?.isCompared === false)
      exemptions.push({ property: 'convergence', ...unclaimed, why: 'members may return different data' });
  }
  for (const [member, uptimes] of timeline.uptimes) {
    for (const [index, uptime] of uptimes.entries()) {
      const until = deliberateExitOf(uptime);
      if (until === undefined) continue;
      const next = uptimes[index + 1];
      const interval = { fromMs: until / NS_PER_MS, ...(next && { untilMs: next.from / NS_PER_MS }) };
      exemptions.push({
        property: 'no-crash',
        cause: 'shutdown',
        why: 'it exited on purpose',
        members: [member],
        ...interval,
      });
    }
  }
  return exemptions.length === 0 ? {} : { exemptions };
}
