import type { Plan } from '../plan.ts';
import type { Member } from '../system.ts';
import { dependencyNamesOf, type SystemWith } from './system-capabilities.ts';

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

/** Has every field and method, so that an adapter can read it as it reads its own data. As text, it never varies. */
const PLACEHOLDER: unknown = new Proxy(() => PLACEHOLDER, {
  get(_, key) {
    if (key === Symbol.toPrimitive || key === 'toJSON') return () => '0';
    if (key === Symbol.iterator) return () => [PLACEHOLDER].values();
    return key === 'then' || typeof key === 'symbol' ? undefined : PLACEHOLDER;
  },
});

/** Returns placeholders for the fields that a member has only once its cluster is prepared. */
export function samplePreparation(
  system: SystemWith<'preparation'>,
  address: string,
): Pick<Member, 'prepared' | 'dependencies'> {
  return {
    ...(system.prepareCluster && { prepared: PLACEHOLDER }),
    ...(system.dependsOn && {
      dependencies: Object.fromEntries(dependencyNamesOf(system).map((name) => [name, address])),
    }),
  };
}
