/** Applies `--profile production` and `--set` to a search of protocols. */

import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { parseSetting } from '../../../harness/plan/check-settings.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import type { AnyDeclaration, Setting } from '../../../impl/protocol.ts';

/**
 * Returns a catalog whose quick profile, which all generators start from, has the chosen values. No trial varies a
 * setting that is overridden.
 */
export function withFixedSettings(
  catalog: PlanCatalog,
  isProduction: boolean,
  overrides: readonly SettingOverride[] = [],
): PlanCatalog {
  if (!isProduction && overrides.length === 0) return catalog;
  const protocols = catalog.protocols.map((protocol): AnyDeclaration => {
    const settings = Object.entries<Setting<unknown>>(protocol.settings).map(([key, setting]) => {
      const given = overrides.findLast((override) => override.protocol === protocol.name && override.key === key);
      if (given === undefined)
        return [key, isProduction ? { ...setting, quick: undefined, alternatives: undefined } : setting];
      const quick = parseSetting(setting, given.text, `--set ${protocol.name}.${key}`);
      return [key, { ...setting, quick, variedIn: 'none', alternatives: undefined }];
    });
    return Object.create(protocol, { settings: { value: Object.fromEntries(settings), enumerable: true } });
  });
  return { ...catalog, protocols };
}
