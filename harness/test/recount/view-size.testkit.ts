/** The size of views, and their entries of members that are gone. */
import { type Boot, contains, type Observed, type Run } from './run.testkit.ts';
import { byScope, sum, type Tally } from './tally.testkit.ts';

type Line = Observed<'status' | 'recall' | 'forget'>;

/** Returns the life under which a process lists each other member at a time. */
function viewAt(lines: readonly Line[], time: number): Map<string, number> {
  const view = new Map<string, number>();
  for (const line of lines.filter((one) => one.time <= time)) {
    if (line.kind === 'forget') view.delete(line.subject);
    else view.set(line.subject, line.subjectLife);
  }
  return view;
}

export function recountViewSize(run: Run, tally: Tally): void {
  const finalAt = run.lines('phase').findLast(({ phase }) => phase === 'final')?.time ?? NaN;
  const reports = run.observed('status', 'recall', 'forget');
  const channels = run.channels.filter(({ role }) => role === 'membership').map(({ name }) => name);
  if (channels.length > 0) for (const name of ['view_entries', 'ghost_entries']) tally.due.add(name);
  const views = channels
    .filter((channel) => reports.some((line) => line.channel === channel))
    .flatMap((channel) => {
      const isOf = ({ member, from, next }: Boot, line: Line): boolean =>
        line.channel === channel && line.member === member && contains({ from, until: next }, line.time);
      return run.boots
        .filter(({ member }) => !run.isByzantine(member, channel))
        .map((boot) => {
          const lines = reports.filter((line) => isOf(boot, line) && line.subject !== boot.member);
          const size = 1 + Math.max(0, ...lines.map(({ time }) => viewAt(lines, time).size));
          const ghosts = [...viewAt(lines, finalAt)].filter(([name, life]) => run.bootAt(name, finalAt)?.life !== life);
          return {
            channel,
            size,
            isFinal: contains(boot, finalAt),
            ghosts: contains(boot, finalAt) ? ghosts.length : 0,
          };
        });
    });
  for (const [prefix, group] of byScope(views, ({ channel }) => [channel])) {
    tally.set(`${prefix}view_entries`, Math.max(...group.map(({ size }) => size)));
    tally.set(`${prefix}ghost_entries`, Math.max(...group.map(({ ghosts }) => ghosts)));
  }
  const finalViews = views.filter(({ isFinal }) => isFinal);
  const hasDeparted = (member: string): boolean =>
    reports.some(
      (line) =>
        line.kind !== 'forget' &&
        line.member !== member &&
        line.subject === member &&
        line.subjectLife < (run.bootAt(member, finalAt)?.life ?? Infinity),
    );
  const possible = run.members.filter(hasDeparted).length * finalViews.length;
  if (finalViews.length > 0)
    tally.setAmount('remaining_ghosts', sum(finalViews.map(({ ghosts }) => ghosts)), Math.max(1, possible));
}
