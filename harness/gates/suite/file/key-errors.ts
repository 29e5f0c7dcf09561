/** Errors in the terms of hearsay.yaml: with a line, and with keys in place of flags. */

import { metricSpec } from '../../../../domain/facts/metrics/catalogue.ts';
import { outOfScope } from '../../../../domain/model/support/out-of-scope.ts';
import { didYouMean } from '../../../../util/did-you-mean.ts';
import { UserError } from '../../../../util/errors.ts';
import { flagOf, optionKeyOf, synonymsOf } from '../../../app/options/flag-names.ts';
import { keysOf, PLACES, type Place } from './keys.ts';
import type { Entry } from './yaml-tree.ts';

/** Options that differ from one call to the next. */
const FLAGS_ONLY = ['out', 'against', 'maxRuns', 'allowRegression', 'failOnFlaky', 'json', 'markdown', 'verbose'];

const OTHER_NAMES = new Map([
  ['thresholds', 'slo'],
  ['settings', 'set'],
  ['adapter', 'system'],
  ['tests', 'scenarios'],
  ['expectations', 'expect'],
]);

const lettersOf = (key: string): string => key.replace(/[-_\s]/g, '').toLowerCase();

export function unknownKeyError({ key, where }: Entry, place: Place): UserError {
  const error = (hint: string) =>
    outOfScope(key, where) ?? new UserError(`${where}: unknown key ${place.label}`, key, hint);
  if (key.includes('\u00a0')) return error('replace the no-break space there with an ordinary one');
  const known = keysOf(place);
  const isMeant = (name: string): boolean => lettersOf(name) === lettersOf(key);
  const synonyms = [OTHER_NAMES.get(key), ...synonymsOf(flagOf(key)).map(optionKeyOf)];
  const meant = known.find(isMeant) ?? known.find((name) => synonyms.includes(name));
  if (meant !== undefined) return error(`did you mean ${meant}?`);
  if (key === 'faults' && place.command === 'nemesis')
    return error('give each fault its own key, as in partition: true');
  const homes = Object.values(PLACES).filter((other) => keysOf(other).some(isMeant));
  if (homes.length > 0) return error(`it belongs ${homes.map(({ label }) => label).join(' or ')}`);
  const flag = FLAGS_ONLY.find(isMeant);
  if (flag !== undefined) return error(`pass ${flagOf(flag)} on the command line`);
  if (metricSpec(key.split('/').at(-1)?.split('.')[0] ?? '') !== undefined) return error('it belongs under slo');
  if (/^[\w/-]+\.\w+$/.test(key)) return error('a setting belongs under set, and a threshold under slo');
  return error(`${didYouMean(key.slice(0, 80), known)}options are the flags of hearsay ${place.command} in camelCase`);
}

/** Calls a parser of the command line, and rewrites its error for the entry. */
export function atEntry<T>({ key, where }: Pick<Entry, 'key' | 'where'>, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    const flag = flagOf(key);
    const [what = '', ...hints] = error.message.split('; ');
    const rewritten = hints.map((hint) => hint.replaceAll(`${flag} `, `${key}: `));
    const message = [what, ...rewritten].join('; ').replaceAll(flag, key);
    error.message = `${where}: ${message.includes(key) ? '' : `${key}: `}${message}`;
    throw error;
  }
}
