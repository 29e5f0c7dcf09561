/**
 * Whether the goroutines, descriptors and heap of each Go process have returned to their idle level, and its locks were
 * released.
 */

import { formatDuration, formatNumber, listed, plural } from '../../../util/format.ts';
import type { ResourcesLine } from '../../model/history.ts';
import { type Counts, goroutinesOf, type ResourceUsage, totalOf } from '../../model/plans/idle.ts';
import type { CheckContext } from '../checker.ts';
import { type Assessment, baselineOf, type Excess, overdueAt, peerGrowth, unchecked } from './assessment.ts';

/**
 * A function's goroutines, or a kind of descriptor, may grow by so many, and by so many for each member: pools and idle
 * connections.
 */
const [SLACK, SLACK_PER_MEMBER] = [4, 2];
/** The heap may grow by this factor and these bytes: caches that fill on first use, and maps, which never shrink. */
const [HEAP_FACTOR, HEAP_SLACK_BYTES] = [1.5, 2 * 2 ** 20];
/** The heap may also hold so many copies of all data that the plan writes: decoded, encoded, indexed and queued. */
const DATA_COPIES = 8;
/** And the buffers of each goroutine, whose number has its own limit. */
const GOROUTINE_BYTES = 8192;
/** A stored item may have a worker with a queue of its own. */
const WORKER_BYTES = 128 * 1024;

type Finding = Omit<Excess, 'isOverdue'>;

const largestOf = (counts: Counts): string | undefined => Object.entries(counts).sort(([, a], [, b]) => b - a)[0]?.[0];

/** The idle level is the highest of any member, because roles move. */
function aboveIdle(context: CheckContext, member: string, usage: ResourceUsage): Finding[] {
  const {
    facts: { resources },
    conditions,
    plan,
  } = context;
  const idleOf = (level: (idle: ResourceUsage) => number | undefined): number =>
    Math.max(...[...resources.idle.values()].map((idle) => level(idle) ?? 0));
  // A wrong wall clock can put off the removal of deleted data for longer than any run.
  const stored = resources.storedItems(conditions.wallErrorMs > 0);
  const limitOf = (idle: number): number => idle * peerGrowth(context) + SLACK + SLACK_PER_MEMBER * conditions.n;
  const findings: Finding[] = [];
  for (const group of usage.goroutines) {
    const { creator, waiting, starts } = group;
    const idle = idleOf((one) => goroutinesOf(one)[creator]);
    if (starts <= limitOf(idle) + usage.clients + stored) continue;
    const summary = `${member} kept ${totalOf(waiting)} goroutines that ${creator} created, and had ${idle} when idle. They wait in ${listed(Object.keys(waiting))}`;
    findings.push({ resource: 'goroutines', cause: creator, summary, evidence: group });
  }
  for (const [kind, count] of Object.entries(usage.descriptors)) {
    const idle = idleOf(({ descriptors }) => descriptors[kind]);
    if (count <= limitOf(idle) + (kind === 'files' ? stored : 0)) continue;
    const summary = `${member} kept ${count} ${kind} open, and had ${idle} when idle`;
    findings.push({ resource: 'descriptors', cause: kind, summary, evidence: usage.descriptors });
  }
  const idleBytes = idleOf(({ heapBytes }) => heapBytes);
  const goroutines = totalOf(goroutinesOf(usage));
  const workers = Math.min(stored, Math.max(0, goroutines - idleOf((idle) => totalOf(goroutinesOf(idle)))));
  const dataBytes =
    DATA_COPIES * (plan.idle?.baseline?.dataBytes ?? 0) + GOROUTINE_BYTES * goroutines + WORKER_BYTES * workers;
  if (usage.heapBytes > HEAP_FACTOR * peerGrowth(context) * idleBytes + HEAP_SLACK_BYTES + dataBytes) {
    const cause = resources.restarted.has(member) ? undefined : largestOf(usage.allocations);
    const [now, before] = [usage.heapBytes, idleBytes].map((bytes) => formatNumber(bytes / 2 ** 20));
    const summary = `${member} kept a live heap of ${now} MiB, and had ${before} MiB when idle${cause === undefined ? '' : `; ${cause} allocated the most`}`;
    findings.push({ resource: 'heap', cause, summary, evidence: usage.allocations });
  }
  return findings;
}

const keyOf = ({ resource, cause }: Finding): string => (resource === 'heap' ? resource : `${resource} ${cause}`);

export function assessUsage(context: CheckContext): Assessment {
  const baseline = baselineOf(context);
  if (typeof baseline === 'string') return unchecked(baseline);
  const { idle, final } = context.facts.resources;
  const excesses: Excess[] = [];
  let checked = 0;
  for (const [member, lines] of idle.size === 0 ? [] : final) {
    const reports = lines.flatMap(({ time, usage }) =>
      usage ? { time, findings: aboveIdle(context, member, usage) } : [],
    );
    const last = reports.at(-1);
    if (last === undefined) continue;
    checked++;
    for (const finding of last.findings) {
      if (reports.every(({ findings }) => findings.map(keyOf).includes(keyOf(finding))))
        excesses.push({ ...finding, isOverdue: last.time >= overdueAt(context) });
    }
  }
  return { checked, excesses };
}

/** A busy process reads its clock a little after the time of the report. */
const RESOLUTION_MS = 100;

/**
 * A goroutine is stuck if it has not run between the first report and the last. Those that take turns at a busy lock
 * are not.
 */
export function assessLocks(context: CheckContext): Assessment {
  const { final } = context.facts.resources;
  const excesses = [...final].flatMap(([member, lines]) => {
    const [first, last] = [lines[0], lines.at(-1)] as [ResourcesLine, ResourcesLine];
    const watchedMs = (last.time - first.time) / 1e6;
    const stuck = last.locks.filter(({ waitedMs }) => waitedMs >= watchedMs - RESOLUTION_MS);
    return stuck.map(
      (wait): Excess => ({
        resource: 'deadlock',
        cause: wait.stack[0],
        summary: `${member} had ${plural(wait.count, 'goroutine')} stuck in ${wait.reason} for ${formatDuration(wait.waitedMs)}: ${wait.stack.join(', called by ')}`,
        evidence: wait,
        isOverdue: last.time >= overdueAt(context) && watchedMs > 0,
      }),
    );
  });
  return { checked: final.size, excesses };
}
