/** Summarizes in one sentence whether the members could serve clients, according to the system's own status reports. */
import { missingEvidence } from '../../domain/model/results/evidence.ts';
import { outageText } from '../../domain/model/results/verdict-display.ts';
import type { Serving, UnservedShard } from '../../domain/model/verdict.ts';
import { formatDuration, names, plural } from '../../util/format.ts';

/** Shorter gaps in service are not reported. */
const MIN_MS = 1000;
const ALWAYS = 'members always reported that they could serve clients';

/**
 * Returns a summary such as `n5, n2 reported for up to 20.2 s that they could not serve clients, 4 others for up to 1.2
 * s`. `notAgain` is an outage that lasted until the end of the run.
 */
export function servingText(serving: Serving): string {
  const outage = outageText({ serving });
  if (outage !== undefined) {
    const { fromMs = 0, forMs: outageMs = 0 } = serving.notAgain ?? {};
    return `${outage}: from ${formatDuration(fromMs)} to the end of the run, for ${formatDuration(outageMs)}, no member reported that it could`;
  }
  const { unserved } = serving;
  if (unserved === undefined || unserved.forMs < MIN_MS) return selfReportedText(serving);
  const others = unserved.others === undefined ? '' : `, nor ${gapText(unserved.others)}`;
  return `no running member served ${gapText(unserved)}${others}; ${selfReportedText(serving)}`;
}

export const wasAlwaysServing = (serving: Serving): boolean => servingText(serving).startsWith(ALWAYS);

function gapText({ part: shardNames, forMs, totalMs, parts: shardCount = 1 }: UnservedShard): string {
  const total = totalMs === undefined ? '' : ` at a time (${formatDuration(totalMs)} in all)`;
  return `${shardNames} for ${shardCount === 1 && totalMs === undefined ? '' : 'up to '}${formatDuration(forMs)}${total}`;
}

function selfReportedText({
  system,
  answers: responses,
  members,
  refused: unavailable,
  silent: unresponsive,
}: Serving): string {
  const missing = missingEvidence('available', {
    responses,
    silent: unresponsive.map(({ member, forMs }) => `${member} for ${formatDuration(forMs)}`),
  });
  if (unavailable.length === 0) {
    const count = `${plural(responses, 'response')} from ${plural(members, 'member')}`;
    if (missing !== undefined) return `the availability of ${system} is unknown: ${missing} (${count})`;
    return `${ALWAYS} (${count})`;
  }
  const forMs = new Map<string, number>();
  for (const { members: unable, fromMs, untilMs } of unavailable)
    for (const member of unable) forMs.set(member, (forMs.get(member) ?? 0) + untilMs - fromMs);
  const all = [...forMs].sort((a, b) => b[1] - a[1]);
  const [, longestMs = 0] = all[0] ?? [];
  const worst = all.filter(([, ms]) => ms >= longestMs / 2);
  const [, nextMs = 0] = all[worst.length] ?? [];
  const who = names(worst.map(([member]) => member).sort());
  const [upTo, they] = worst.length === 1 ? ['', 'it'] : ['up to ', 'they'];
  // A single "unavailable" report between two healthy ones has zero duration, and is not counted.
  const otherCount = all.slice(worst.length).filter(([, ms]) => ms > 0).length;
  const more = otherCount === 0 ? '' : `, ${plural(otherCount, 'other')} for up to ${formatDuration(nextMs)}`;
  const inAll = unavailable.length > all.length ? ' in all' : '';
  const text = `${who} reported for ${upTo}${formatDuration(longestMs)}${inAll} that ${they} could not serve clients${more}`;
  return missing === undefined ? text : `${text}; ${missing}`;
}
