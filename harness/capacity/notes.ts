import { formatDuration, formatNumber, percent, plural } from '../../util/format.ts';
import { type Estimates, MEAN } from './estimates.ts';
import { isLoaded } from './load.ts';
import { VIEW_EVERY_MS } from './load-plan.ts';
import { type CapacityRequest, loadMs } from './request.ts';
import { type Capacity, COPIES, rowsOf } from './rows.ts';
import { CRASH_SAMPLES } from './simulated-runs.ts';
import { verdictOf } from './validation.ts';

/** By topic, without full stops. */
type Notes = Readonly<Record<string, string | false | undefined>>;

export function capacityNotes(request: CapacityRequest, estimates: Estimates, sizes: readonly number[]) {
  const { regions, system } = request;
  const runs = estimates.capacity.sizes.at(-1)?.runs ?? 1;
  const notes: Notes = {
    Values:
      runs === 1
        ? 'one run at each point, which gives no range'
        : `median of ${runs} runs. Their range holds the true median with ${percent(1 - 2 ** (1 - runs))} confidence`,
    'Extrapolated (~)':
      sizes.some((members) => !estimates.isRun(members)) &&
      'the range has the scatter of the runs and the disagreement of the fits, and widens with the distance. It assumes that no new effect begins in larger clusters, and has no confidence level',
    'Idle and per operation':
      estimates.allRows.some(({ idle }) => idle !== undefined) &&
      'each run ends with an idle phase as long as its steady state. The cost of an operation is the difference between the two, summed over all members',
    'Mean and peak':
      "estimate cost by the mean of the steady state. Size links by the peak: the busiest member's busiest second in the steady state, after one crash, or at its restart. A burst that straddles two seconds counts as two smaller ones",
    ...(system === undefined ? simulationNotes(request, estimates.capacity) : systemNotes(request, system)),
    Regions: regions && 'the traffic between them is that of the whole cluster, in both directions',
    Copies:
      estimates.has(COPIES, '') &&
      'the payload that the mean member sends, control messages included, divided by that of all broadcasts and writes',
    Sawtooth: bandwidthDropNote(estimates),
  };
  return Object.entries(notes).flatMap(([topic, text]) => (text ? { topic, text } : []));
}

const simulationNotes = (request: CapacityRequest, capacity: Capacity): Notes => ({
  Wire: 'payload plus modelled IP, UDP and TCP headers, without Ethernet, handshakes and acknowledgements',
  Runs: 'the steady state is the second half of a run without a crash. In a second run the last member crashes and restarts with its state. Bootstrap, in which all members join at once, is not part of the peak',
  'Large clusters':
    capacity.preformedRows.length > 0 &&
    `above ${formatNumber(request.members.at(-1) ?? 0)} members, simulations are short and start with a formed cluster. A simulated peak there is the median of up to ${CRASH_SAMPLES * request.seeds.length} restarts`,
  'Failure detection':
    rowsOf(capacity, 'detection_ms.max').length > 0 &&
    `percentiles are over the members that observe one crash; each run adds ${CRASH_SAMPLES} crashes to the range`,
  'False positives': falsePositiveNote(request, capacity),
});

function systemNotes(request: CapacityRequest, { phases, cluster }: NonNullable<CapacityRequest['system']>): Notes {
  const span = (phase: keyof (typeof phases)[number]): string => {
    const times = phases.map((each) => each[phase]);
    return [...new Set([Math.min(...times), Math.max(...times)])].map(formatDuration).join(' to ');
  };
  return {
    Resources:
      cluster !== 'sim' &&
      "CPU is the mean of the members, in cores of their host, and includes two reads of a member's view a second. Memory is the most that any member had",
    Runs: `a warm-up of at least ${span('warmUpMs')}, then ${span('steadyMs')} of steady state. The last member crashes, restarts with its state after ${span('downMs')}, and is watched for ${span('restartMs')}`,
    Wire: `all IP packets between members, counted by the ${cluster === 'sim' ? 'simulator' : 'kernel'}, without Ethernet. Clients' packets and hearsay's polling are not counted, and no probes run`,
    'Failure detection': `percentiles are over the members that observe one crash. Views are polled, so times are up to ${formatDuration(VIEW_EVERY_MS)} too long`,
    'Not measured': `${isLoaded(request.workloads) ? '' : 'client load and dissemination (add --workload), '}work that is less frequent than the steady state is long (raise --time), and bootstrap`,
  };
}

function bandwidthDropNote({ capacity, syncScaleAt }: Estimates): string | undefined {
  const rows = rowsOf(capacity, MEAN.sent);
  const drop = rows.find(({ members, median }, index) => {
    const smaller = rows[index - 1];
    return smaller !== undefined && median < smaller.median && syncScaleAt(members) > syncScaleAt(smaller.members);
  });
  return (
    drop &&
    `the mean drops at ${formatNumber(drop.members)} members: above 32, full-state syncs become less frequent, as in memberlist`
  );
}

function falsePositiveNote(request: CapacityRequest, capacity: Capacity): string | undefined {
  const rows = rowsOf(capacity, 'false_deaths_per_member_hour');
  if (rows.length === 0) return undefined;
  let [hours, count] = [0, 0];
  for (const { members, runs, mean } of rows) {
    const memberHours = (members * runs * loadMs(request, members)) / 3.6e6;
    hours += memberHours;
    count += mean * memberHours;
  }
  const largest = request.asked.at(-1) ?? 0;
  const day = `; one day of ${plural(largest, 'member')} is ${formatNumber(24 * largest)} member-hours, so this does not rule them out`;
  const isTooShort = Math.round(count) === 0 && hours < 24 * largest;
  return `${formatNumber(Math.round(count))} in ${formatNumber(hours)} member-hours${isTooShort ? day : ''}; model ${verdictOf(request, 'false positives')?.status}`;
}
