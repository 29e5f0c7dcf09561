/** Finds members that are alive in some views but not in others. */
import type { MemberView } from '../../../domain/model/system.ts';
import { names } from '../../../util/format.ts';

export interface ReportedView {
  readonly member: string;
  readonly view: MemberView;
}

export interface ViewDisagreement {
  /** The names of the disputed members, separated by spaces. */
  readonly about: string;
  readonly text: string;
}

/** Describes the disagreement, or returns undefined if all views agree. */
export function findDisagreement(views: readonly ReportedView[]): ViewDisagreement | undefined {
  const subjects = [...new Set(views.flatMap(({ view }) => Object.keys(view)))].sort();
  const isAlive = ({ view }: ReportedView, subject: string): boolean => view[subject] === 'alive';
  const disputed = subjects.filter((subject) => new Set(views.map((entry) => isAlive(entry, subject))).size > 1);
  const [subject, ...more] = disputed;
  if (subject === undefined) return undefined;
  const [alive, notAlive] = [true, false].map((wanted) =>
    names(views.filter((entry) => isAlive(entry, subject) === wanted).map(({ member }) => member)),
  );
  const suffix = more.length === 0 ? '' : `; they also disagree about ${names(more)}`;
  return { about: disputed.join(' '), text: `${subject} is marked alive by ${alive}, but not by ${notAlive}${suffix}` };
}
