/** Parses the option `steps`, of hearsay.yaml and of the library. Throws a UserError that names the wrong step. */

import { STEP_LIMITS, TIMEOUT_ACTIONS } from '../../../../domain/model/plans/steps.ts';
import { checkFaultCount } from '../../../../nemesis/contract/plan-size.ts';
import { didYouMean } from '../../../../util/did-you-mean.ts';
import { UserError, unknownName } from '../../../../util/errors.ts';
import { sumOf } from '../../../../util/statistics.ts';
import { parseInteger } from '../../../../util/units.ts';
import {
  atStep,
  isChoice,
  type RequestedStep,
  type RequestedWait,
  type StepBody,
} from '../../../plan/steps/requested-steps.ts';
import { labelOf, parseInjection } from './parse-injection.ts';
import { MODIFIERS, STEP_KINDS, type StepKind } from './step-kinds.ts';
import { choiceOf, durationOf, type Fields, isMapping, rangeOf, shown, targetsOf, textOf } from './step-values.ts';

/** For a list that was read from a file: the `FILE:LINE` of each item. */
export const ITEM_LINES = new WeakMap<readonly unknown[], readonly string[]>();

const SYNONYMS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    crash: 'kill',
    isolate: 'partition',
    start: 'heal',
    resume: 'heal',
    recover: 'heal',
    repair: 'heal',
    restore: 'heal',
    parallel: 'together',
    choose: 'oneOf',
    downgrade: 'rollback',
    loop: 'repeat',
  }),
);

const KEY_SYNONYMS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    duration: 'for',
    timeout: 'within',
    target: 'at',
    name: 'as',
    protocol: 'transport',
    ports: 'port',
  }),
);

export function parseSteps(given: unknown): readonly RequestedStep[] {
  let written = 0;

  function parseList(key: string, list: unknown, outer: readonly number[]): RequestedStep[] {
    if (!Array.isArray(list) || list.length === 0)
      throw new UserError(`${key} needs a list of steps`, shown(list ?? null), `write ${key}: [{ kill: one }, heal]`);
    if (outer.length === STEP_LIMITS.depth)
      throw new UserError(`steps are nested more than ${STEP_LIMITS.depth} deep`, undefined, 'flatten them');
    let total = 0;
    return Array.from(list, (item: unknown, index) => {
      const position = [...outer, index + 1];
      const source = { step: position.join('.'), where: ITEM_LINES.get(list)?.[index] };
      return atStep(source, () => {
        checkCount(++written);
        const one = { ...parseStep(item, (key, inner) => parseList(key, inner, position)), ...source };
        total = countOf(one) + (isChoice(key) ? 0 : total);
        checkCount(total);
        checkFaultCount(
          countOf(one, (each) => 'fault' in each && each.fault !== undefined),
          'lower repeat',
        );
        return one;
      });
    });
  }
  return parseList('steps', given, []);
}

function countOf(one: StepBody, isCounted = (_: StepBody) => true): number {
  if (!('steps' in one)) return Number(isCounted(one));
  const counts = one.steps.map((each) => countOf(each, isCounted));
  return isChoice(one.type) ? Math.max(...counts) : sumOf(counts) * (one.type === 'repeat' ? one.count : 1);
}

function checkCount(count: number): void {
  if (count <= STEP_LIMITS.steps) return;
  throw new UserError(`a scenario can run at most ${STEP_LIMITS.steps} steps`, String(count), 'lower repeat');
}

type ParseList = (key: string, list: unknown) => RequestedStep[];

export function parseStep(item: unknown, parseList: ParseList = () => []): StepBody & { readonly text: string } {
  const fields = fieldsOf(item);
  const [key, kind] = kindOf(fields);
  const body = bodyOf(key, kind, fields, parseList);
  const parts = Object.entries('steps' in body ? {} : fields).map(([name, value]) =>
    value === true ? name : `${name} ${(isMapping(value) ? Object.entries(value) : [value]).flat().join(' ')}`,
  );
  return { ...body, text: (parts.join(' ') || key).replace(/\s+/g, ' ').slice(0, STEP_LIMITS.text) };
}

function fieldsOf(item: unknown): Fields {
  if (typeof item === 'string') return { [item.trim()]: true };
  if (Array.isArray(item)) return { steps: item };
  if (!isMapping(item)) throw new UserError('this is not a step', shown(item), 'write one such as kill: one, or check');
  const inner = isMapping(item.partition) ? item.partition : undefined;
  const twice = Object.keys(inner ?? {}).find((key) => Object.hasOwn(item, key));
  if (twice !== undefined) throw new UserError('the step has a key twice', twice, 'keep one of the two');
  const flat = inner === undefined ? item : { ...{ partition: true, ...inner }, ...item, partition: true };
  return Object.fromEntries(Object.entries(flat).filter(([, value]) => value !== undefined));
}

function kindOf(fields: Fields): readonly [string, StepKind] {
  const keys = Object.keys(fields);
  const [key = '', second] = keys.filter((one) => STEP_KINDS.has(one) && !(one === 'steps' && keys.length > 1));
  const kind = STEP_KINDS.get(key);
  if (kind === undefined) {
    const given = keys.find((one) => !Object.hasOwn(MODIFIERS, one)) ?? keys[0] ?? '';
    throw unknownStep(given, fields[given]);
  }
  if (second !== undefined) {
    const hint = keys.includes('repeat') ? 'put what is repeated under steps' : 'begin each with its own -';
    throw new UserError('these are two steps in one', `${key} and ${second}`, hint);
  }
  const extra = keys.find((one) => one !== key && !kind.keys.some((known) => known === one));
  if (extra === undefined) return [key, kind];
  if (/^ports?$/i.test(extra) && kind.nemesis !== undefined && !kind.keys.includes('port'))
    throw new UserError(`${key} cannot select a port`, extra, 'remove it, or use partition or loss');
  const hint = kind.keys.length === 0 ? 'remove it' : `its keys are: ${kind.keys.join(', ')}`;
  const meant = kind.keys.find((known) => known === KEY_SYNONYMS.get(extra));
  const guess = meant === undefined ? didYouMean(extra, kind.keys) : `did you mean ${meant}? `;
  throw new UserError(`${key} does not take this key`, extra, guess + hint);
}

function unknownStep(given: string, value: unknown): UserError {
  const [word = '', ...rest] = given.split(/[ :]+/);
  const error = (hint: string) => new UserError('unknown step', given, hint);
  if (STEP_KINDS.has(word) && rest.length > 0) return error(`write ${word}: ${rest.join(' ').slice(0, 40)}`);
  if (Object.hasOwn(MODIFIERS, given)) return error('this key belongs to another step, so remove the - before it');
  if (word === 'wait' && value === true) return error('write sleep: 2s, or wait for a condition with until');
  if (word === 'wait') return error(`did you mean ${/^\d/.test(shown(value)) ? 'sleep' : 'until'}?`);
  if (SYNONYMS.has(word)) return error(`did you mean ${SYNONYMS.get(word)}?`);
  const others = [...STEP_KINDS].flatMap(([name, { nemesis }]) => (nemesis ? [] : name));
  const hint = `steps are faults, such as kill or partition, and ${others.join(', ')}`;
  return unknownName('unknown step', given.slice(0, 80), [...STEP_KINDS.keys()], hint);
}

function bodyOf(key: string, kind: StepKind, fields: Fields, parseList: ParseList): StepBody {
  const value = fields[key];
  switch (key) {
    case 'repeat': {
      const count = parseInteger(textOf(key, value, '10'), key, 1, STEP_LIMITS.steps);
      return { type: key, count, steps: parseList('steps', fields.steps) };
    }
    case 'steps':
      return { type: 'sequence', steps: parseList(key, value) };
    case 'together':
    case 'oneOf':
    case 'inTurn':
      return { type: key, steps: parseList(key, value) };
    case 'sleep':
      return { type: key, length: rangeOf(key, value) };
    case 'heal': {
      const name = value === true ? 'all' : textOf(key, value, 'NAME, or heal alone').toLowerCase();
      return { type: key, name: name === 'all' ? undefined : name };
    }
    case 'check':
    case 'checkpoint':
      if (value === true) return { type: key };
      throw new UserError(`${key} takes no value`, shown(value), `write ${key} alone`);
    case 'until':
      return parseWait(fields);
    default:
      return parseInjection(key, kind, fields);
  }
}

function parseWait({ until, of, as, within, onTimeout }: Fields): RequestedWait {
  const condition = conditionOf(until);
  if (condition.until === 'converged' && of !== undefined)
    throw new UserError('converged is about all running members', 'of', 'remove this key');
  if (as !== undefined && condition.until !== 'role' && condition.until !== 'new-role')
    throw new UserError('only a wait for a role finds members to name', 'as', 'remove this key');
  return {
    type: 'wait',
    as: as === undefined ? undefined : labelOf(as),
    ...condition,
    of: of === undefined ? undefined : targetsOf('of', of),
    withinMs: within === undefined ? undefined : durationOf('within', within),
    onTimeout: choiceOf('onTimeout', onTimeout, TIMEOUT_ACTIONS),
  };
}

function conditionOf(given: unknown): Pick<RequestedWait, 'until' | 'value'> {
  if (isMapping(given) && Object.keys(given).join() === 'log')
    return { until: 'log', value: textOf('log', given.log, 'TEXT') };
  const text = textOf('until', given, 'detected, or until: { log: TEXT }, with other keys beside it').toLowerCase();
  if (text === 'detected' || text === 'ready' || text === 'converged') return { until: text };
  return text.startsWith('new ') ? { until: 'new-role', value: text.slice(4).trim() } : { until: 'role', value: text };
}
