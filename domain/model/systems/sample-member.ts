import type { Plan } from '../plan.ts';
import type { Member } from '../system.ts';
import { dependencyNamesOf, type SystemWith } from './system-capabilities.ts';

/**
 * Returns the first member of the plan, or of a group, on a fresh start. It has placeholder addresses, to inspect a
 * system's command before a run.
 */
export function sampleMember({ members, channels }: Plan, system: string, group?: string): Member {
  const place = Math.max(
    0,
    members.findIndex((member) => member.group === group),
  );
  const { settings, config } = channels.find(({ protocol }) => protocol === system) ?? {};
  const address = '198.18.0.1';
  const all = members.map(({ name, group }) => ({ name, address, ...(group && { group }) }));
  const others = all.toSpliced(place, 1);
  return {
    name: '',
    address,
    ...all[place],
    place,
    others,
    seeds: others.slice(0, 3),
    settings,
    config: config?.lines,
    isBack: false,
  };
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
