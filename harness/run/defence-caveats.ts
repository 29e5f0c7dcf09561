import { byzantineOn } from '../../nemesis/registry.ts';
import type { CheckContext } from '../facts/checker.ts';
import { configuredOf, defencesOf, propertiesLost } from '../model/tolerance.ts';
import { listed, plural } from '../util/format.ts';

/** Describes, for a run with Byzantine members, which defences were on or off, and which protocols were spared that lack one. */
export function defenceCaveats(context: CheckContext): string[] {
  const count = context.conditions.byzantine.length;
  if (count === 0) return [];
  const all = context.channels.map((channel) => configuredOf(channel, context.conditions.n));
  const defences = all.flatMap((one) =>
    defencesOf(one).map((key) => `${one.protocol.name}.${key}=${one.settings[key]}`),
  );
  const limits = all.flatMap((one) => {
    const { name, tolerates = [] } = one.protocol;
    if (byzantineOn(context.plan.faults, name).size > 0 || defencesOf(one).length > 0) return [];
    const losses = tolerates.flatMap(({ behaviours }) => behaviours).map((each) => propertiesLost(one, each, count));
    const [lost = []] = losses.sort((a, b) => a.length - b.length);
    const limit = `it cannot guarantee ${listed(lost)} with ${plural(count, 'Byzantine member')}`;
    return lost.length === 0 ? [] : [`no member attacked ${name}: ${limit}`];
  });
  return [...(defences.length === 0 ? [] : [`defences against Byzantine members: ${defences.join(', ')}`]), ...limits];
}
