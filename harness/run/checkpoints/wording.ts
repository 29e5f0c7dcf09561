/** Says who lacks what from whom, with the members' versions. */
import { formatNumber, listed, names, plural } from '../../../util/format.ts';
import { isMissing, type Lookup, type Side } from './values.ts';

const MAX_CLAUSES = 2;
const MAX_NAMES = 4;

/** Such as `n1 (old), n2 and n3 (new)`. */
export function describeSides(sides: readonly Side[]): string {
  const groups = [...Map.groupBy(sides, ({ version }) => version)].map(([version, own]) => {
    const all = [...new Set(own.map(({ name }) => name))].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
    return `${all.length > MAX_NAMES ? names(all, MAX_NAMES) : listed(all)}${version ? ` (${version})` : ''}`;
  });
  return groups.join(', ');
}

/** Members with the same predicate share a clause. */
export function describeEach(predicates: readonly (readonly [Side, string])[]): string {
  const groups = [...Map.groupBy(predicates, ([, predicate]) => predicate)];
  const clauses = groups.map(([predicate, own]) => `${describeSides(own.map(([side]) => side))} ${predicate}`);
  const more = groups.slice(MAX_CLAUSES).flatMap(([, own]) => own).length;
  return [...clauses.slice(0, MAX_CLAUSES), ...(more > 0 ? [`likewise ${plural(more, 'more member')}`] : [])].join(
    '; ',
  );
}

const foundOf = (lookups: readonly Lookup[], noun: string): string =>
  `${formatNumber(lookups.filter(({ isFound }) => isFound).length)} of ${plural(lookups.length, noun)}`;

function byReader(lookups: readonly Lookup[], predicateOf: (own: readonly Lookup[]) => string): string {
  const lacking = [...Map.groupBy(lookups, ({ reader }) => reader)].filter(([, own]) => own.some(isMissing));
  return describeEach(lacking.map(([reader, own]) => [reader, predicateOf(own)]));
}

export const describeLost = (lookups: readonly Lookup[], noun: string): string =>
  byReader(lookups, (own) => `returned ${foundOf(own, `earlier ${noun}`)}`);

export const describeUnreceived = (lookups: readonly Lookup[], noun: string): string =>
  byReader(lookups, (own) => {
    const writers = own.filter(isMissing).flatMap(({ written }) => written.writer ?? []);
    const theirs = own.filter(({ written }) => writers.some((writer) => writer === written.writer));
    return `got ${foundOf(theirs, noun)} from ${describeSides(writers)}`;
  });
