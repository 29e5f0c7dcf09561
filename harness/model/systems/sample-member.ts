import type { Plan } from '../plan.ts';
import type { Member } from '../system.ts';

/**
 * Returns the plan's first member on a fresh start, with placeholder addresses, to inspect a system's command before a
 * run.
 */
export function sampleMember({ members, channels }: Plan, system: string): Member {
  const [name = '', ...otherNames] = members.map((member) => member.name);
  const { settings, config } = channels.find(({ protocol }) => protocol === system) ?? {};
  const address = '198.18.0.1';
  const others = otherNames.map((other) => ({ name: other, address }));
  return { name, address, place: 0, others, seeds: others.slice(0, 3), settings, config: config?.lines, isBack: false };
}
