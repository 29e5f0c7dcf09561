/**
 * The options that have no effect beside certain others. The command line, hearsay.yaml and the library all refuse them
 * by this table. The planner refuses those that do not suit the faults.
 */

import type { Setting } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import type { Subject } from '../subjects/subject.ts';
import { flagOf } from './flag-names.ts';
import { namesWith, type OptionName } from './run-options.ts';

/** As the user wrote them, or parsed. */
type Options = { readonly [Name in OptionName]?: unknown };

export interface OptionUse {
  /** Undefined if it has not been loaded. */
  readonly subject?: Pick<Subject, 'only'> | undefined;
  readonly isSingleRun?: boolean;
  /** Writes an option as the user would, such as `--cluster sim`. Defaults to a key: `cluster: sim`. */
  readonly spell?: (name: OptionName, value?: string) => string;
}

interface Rule {
  readonly names: readonly OptionName[];
  /** Returns where the options have no effect, and what would give them one. False if they have one. */
  unused(options: Options, use: OptionUse): false | { readonly where: string; readonly needs?: [OptionName, string] };
}

const hasQuickSettings = ({ settings }: NonNullable<Subject['only']>): boolean =>
  Object.values<Setting<unknown>>(settings).some(({ quick }) => quick !== undefined);

const RULES: readonly Rule[] = [
  {
    names: ['parallel'],
    unused: (_, { isSingleRun }) => isSingleRun === true && { where: 'on a single run', needs: ['runs', '10'] },
  },
  {
    names: ['maxRuns'],
    unused: ({ against }) => against === undefined && { where: 'without a comparison', needs: ['against', 'BUILD'] },
  },
  {
    names: namesWith('needsAttach'),
    unused: ({ attach }) =>
      attach === undefined && { where: 'on a cluster that hearsay starts', needs: ['attach', 'TARGET'] },
  },
  {
    names: ['context'],
    unused: ({ attach, cluster }) =>
      attach === undefined &&
      String(cluster).toLowerCase() !== 'kubernetes' && {
        where: 'outside Kubernetes',
        needs: ['cluster', 'kubernetes'],
      },
  },
  {
    names: ['dockerHost'],
    unused: ({ attach, dockerHost }) =>
      attach !== undefined &&
      [dockerHost].flat().length > 1 && { where: 'beyond its first engine on a running cluster' },
  },
  {
    names: ['profile'],
    unused({ program, profile, against, upgradeTo }, { subject: { only } = { only: undefined } }) {
      if (program !== undefined) return { where: 'on a program, which has its own timers' };
      // The other build may have an adapter of its own.
      if (profile !== 'quick' || only === undefined || (against ?? upgradeTo) !== undefined) return false;
      return !hasQuickSettings(only) && { where: `on ${only.name}, which has no quick settings` };
    },
  },
];

const asKey = (name: string, value?: string): string => (value === undefined ? name : `${name}: ${value}`);

export const asFlag = (name: string, value?: string): string => [flagOf(name), value].filter(Boolean).join(' ');

/** Returns an error for each option that has no effect, by its name. */
export function unusedOptions(options: Options, use: OptionUse = {}): Map<OptionName, UserError> {
  const { spell = asKey } = use;
  const errors = new Map<OptionName, UserError>();
  for (const rule of RULES) {
    for (const name of rule.names.filter((each) => (options[each] ?? false) !== false)) {
      const unused = rule.unused(options, use);
      if (unused === false) continue;
      const hint = unused.needs === undefined ? 'leave it out' : `add ${spell(...unused.needs)}, or leave it out`;
      errors.set(name, new UserError(`${spell(name)} has no effect ${unused.where}`, undefined, hint));
    }
  }
  return errors;
}

export function refuseUnusedOptions(options: Options, use?: OptionUse): void {
  for (const error of unusedOptions(options, use).values()) throw error;
}
