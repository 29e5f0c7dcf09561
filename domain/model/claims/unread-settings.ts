/**
 * The settings of attached members that could not be read: the values that they may have, and what the user is told.
 */
import type { AnyDeclaration, Data, Setting } from '../../../impl/protocol.ts';
import type { AttachedSettings, PlannedChannel } from '../plan.ts';
import type { AnySystem } from '../system.ts';

type Described = AnyDeclaration & Pick<AnySystem, 'directives'>;

export const directiveName = (key: string): string => key.replace(/[A-Z]/g, '-$&').toLowerCase();

const linesOf = (directives: AttachedSettings['directives']): string[] =>
  Object.entries(directives).map(([key, value]) => `${directiveName(key)} ${value || '""'}`);

/** Returns the configuration lines that a channel's claims read. */
export const configLinesOf = ({ config, attached }: PlannedChannel): readonly string[] | undefined =>
  attached === undefined ? config?.lines : linesOf(attached.directives);

/** Returns the unread settings that may have a value for which `matters` holds. It gets the channel with that value. */
export function unreadThatMatter(
  channel: PlannedChannel,
  system: Described,
  matters: (other: PlannedChannel) => boolean,
): string[] {
  const { attached } = channel;
  if (attached === undefined) return [];
  const mattersOrThrows = (other: PlannedChannel): boolean => {
    try {
      return matters(other);
    } catch {
      // An adapter that rejects the value depends on it.
      return true;
    }
  };
  return Object.keys(attached.unread).filter((key) => variantsOf(channel, attached, system, key).some(mattersOrThrows));
}

function variantsOf(channel: PlannedChannel, attached: AttachedSettings, system: Described, key: string) {
  const { values } = attached.unread[key] ?? {};
  const directive = system.directives?.[key];
  if (directive === undefined) {
    const others = values ?? extremesOf(channel.settings[key], system.settings[key]);
    return others.map((value): PlannedChannel => ({ ...channel, settings: { ...channel.settings, [key]: value } }));
  }
  const { weakest, needs = key } = directive;
  const needed = needs in attached.unread && { [needs]: system.directives?.[needs]?.weakest ?? '' };
  return (values ?? [weakest]).map((value): PlannedChannel => {
    const directives = { ...attached.directives, ...needed, [key]: String(value) };
    return { ...channel, attached: { ...attached, directives } };
  });
}

/** How far from its default a number without a declared range is tried. */
const RANGE_FACTOR = 1000;

function extremesOf(assumed: Data | undefined, { values, min, max }: Partial<Setting<unknown>> = {}): readonly Data[] {
  if (values !== undefined) return values as readonly Data[];
  if (typeof assumed === 'number')
    return [min ?? Math.floor(assumed / RANGE_FACTOR), max ?? (assumed || 1) * RANGE_FACTOR];
  return [typeof assumed === 'string' ? `not ${assumed}` : !assumed];
}

/** Names unread settings with the reasons, and the flags that supply them. */
export function describeUnread({ protocol, attached }: PlannedChannel, keys: readonly string[]): string {
  const reasons = new Set(keys.map((key) => attached?.unread[key]?.reason));
  const flags = keys.map((key) => `--set ${protocol}.${key}=VALUE`).join(' ');
  return `${keys.length === 1 ? 'a setting' : 'settings'} that could not be read (${[...reasons].join('; ')}): add ${flags}`;
}

export const unreadCaveats = (channel: PlannedChannel, keys: readonly string[]): string[] =>
  keys.length === 0 ? [] : [`no check fails on ${describeUnread(channel, keys)}`];
