/** Reads `upgradePaths` and `upgradePolicy`. */

import { PHASE_NAMES } from '../../../../domain/model/plans/upgrade-phases.ts';
import { UserError, unknownName } from '../../../../util/errors.ts';
import { parseSteps } from '../../../app/options/steps/parse-steps.ts';
import { choiceOf, flagOf } from '../../../app/options/steps/step-values.ts';
import type { Step } from '../../../library/types.ts';
import { changesVersions } from '../../../plan/steps/requested-steps.ts';
import type { UpgradeScenario } from '../suite.ts';
import { type IntendedBreak, ROLLBACKS, type UpgradePolicy } from '../upgrade/policy.ts';
import { atEntry } from './key-errors.ts';
import { SCENARIO_NAME } from './keys.ts';
import { checkValueLength } from './limits.ts';
import { type Options, stepsOf } from './options.ts';
import { type Entry, entriesOf, isOff, itemsOf, plainValue, textOf, withCanonicalKeys } from './yaml-tree.ts';

const MAX_PATHS = 16;
const PATHS_EXAMPLE = '{ rolling: [checkpoint, upgrade: one, checkpoint] }';
const BREAK_EXAMPLE = '{ from: v1.2.0, phase: rollback, reason: "a new file format" }';

const given = (entries: readonly Entry[], name: string): Entry | undefined =>
  entries.find(({ key, value }) => key === name && !isOff(value));

/** With paths, a scenario has the first as its `steps`, so that its other options are read as beside any steps. */
export function withFirstPath(entries: readonly Entry[]): readonly Entry[] {
  const [listed, steps] = [given(entries, 'upgradePaths'), given(entries, 'steps')];
  if (listed === undefined) return entries;
  if (steps !== undefined)
    throw new UserError(`${steps.where}: steps cannot stand beside upgradePaths`, undefined, 'make them one more path');
  const paths = entriesOf(listed, PATHS_EXAMPLE);
  if (paths[0] !== undefined && paths.length <= MAX_PATHS) return [...entries, { ...paths[0], key: 'steps' }];
  const what = `${listed.where}: upgradePaths needs 1 to ${MAX_PATHS} paths`;
  throw new UserError(what, String(paths.length), `write upgradePaths: ${PATHS_EXAMPLE}`);
}

/** Returns undefined for an ordinary scenario. Steps with their own `upgradeTo` are one. */
export function upgradeOf(entries: readonly Entry[], options: Options): UpgradeScenario | undefined {
  const [listed, policy] = [given(entries, 'upgradePaths'), given(entries, 'upgradePolicy')];
  const { steps, upgradeTo } = options;
  if (listed === undefined && (steps === undefined || upgradeTo !== undefined || !changesVersions(parseSteps(steps)))) {
    if (policy === undefined) return undefined;
    const hint = 'move it into the scenario that has upgradePaths';
    throw new UserError(`${policy.where}: upgradePolicy has no effect here`, undefined, hint);
  }
  const idle = ['slo', 'expect', 'runs', 'acceptLogs', 'primary', 'sloBudget', 'sloConfidence']
    .map((key) => given(entries, key))
    .find(Boolean);
  if (idle !== undefined) {
    const hint = 'remove it; to accept a failure, write upgradePolicy';
    throw new UserError(`${idle.where}: this key has no effect on an upgrade`, idle.key, hint);
  }
  return { paths: listed ? pathsOf(listed) : { steps: steps as Step[] }, policy: policy ? policyOf(policy) : {} };
}

function pathsOf(listed: Entry): UpgradeScenario['paths'] {
  const paths = withCanonicalKeys(entriesOf(listed, PATHS_EXAMPLE), (key) => key.toLowerCase()).map((path) => {
    const error = (what: string, hint: string) => new UserError(`${path.where}: ${what}`, path.key, hint);
    if (!SCENARIO_NAME.test(path.key)) throw error('invalid name of a path', 'use up to 64 letters, digits, - and _');
    const steps = stepsOf(path);
    if (!changesVersions(parseSteps(steps))) throw error('this path upgrades no member', 'add the step upgrade: one');
    return [path.key, steps];
  });
  return Object.fromEntries(paths);
}

function fieldsOf(entry: Entry, keys: readonly string[], example: string): (Entry | undefined)[] {
  const entries = entriesOf(entry, example);
  const extra = entries.find(({ key }) => !keys.includes(key));
  if (extra === undefined) return keys.map((name) => entries.find(({ key }) => key === name));
  throw unknownName(`${extra.where}: unknown key of ${entry.key}`, extra.key, keys, `its keys are ${keys.join(', ')}`);
}

function policyOf(entry: Entry): UpgradePolicy {
  const [rolling, rollback, broken] = fieldsOf(entry, ['rolling', 'rollback', 'break'], '{ rollback: never }');
  return {
    rolling: rolling && atEntry(rolling, () => flagOf('rolling', plainValue(rolling.value))),
    rollback: rollback && atEntry(rollback, () => choiceOf('rollback', plainValue(rollback.value), ROLLBACKS)),
    break: broken && breakOf(broken),
  };
}

function breakOf(entry: Entry): IntendedBreak {
  const [from, phase, reason] = fieldsOf(entry, ['from', 'phase', 'reason'], BREAK_EXAMPLE);
  const phases = (phase ? itemsOf(phase.value) : []).flatMap(
    (item) => atEntry(phase ?? entry, () => choiceOf('phase', plainValue(item), PHASE_NAMES)) ?? [],
  );
  if (from === undefined || reason === undefined || phases.length === 0)
    throw new UserError(
      `${entry.where}: break needs from, phase and reason`,
      undefined,
      `write break: ${BREAK_EXAMPLE}`,
    );
  const lineOf = (field: Entry): string => {
    checkValueLength(field, textOf(field));
    return textOf(field)
      .replace(/[\s\p{Cc}]+/gu, ' ')
      .trim();
  };
  return { from: lineOf(from), phases, reason: lineOf(reason) };
}
