import { distribution, LEAST_RECOVERY_MS, type MetricSpec, number, type ScopeKind } from '../declaration.ts';

const SCOPES: ScopeKind[] = ['channel', 'step'];

const SEPARATED =
  'Two members are separated while either is paused or down, or while a partition or packet loss above 50% affects their link in ' +
  'either direction, unless that is a fault of one transport and affected no message; no other fault separates.';

const SUSPICION =
  'A suspicion lasts from when an observer first marks a member that is up as suspect or dead until it lists it as alive or in a later life, or either ' +
  'goes down (crashes, is killed or starts to leave). Ignored are those that begin before 1 s after the last observer listed a restarted ' +
  'member again or went down (all of them, if one never does), those about an earlier life, and those by or about members that are ' +
  'Byzantine in that protocol.';

const CAUSE =
  'A separation causes a mark (the start of a suspicion, or its first "dead") if it separated the two at any time from 1 s before the ' +
  "suspicion began until the mark. The observer's own pause causes none, and its downtime only those before its new process first lists the " +
  'member as alive. A mark that an observer learned by gossip is no exception.';

const FOR_GOOD =
  'the observer marks the member dead or left for the last time. Listing it again is a relapse, except in the last second before';

const WRONG =
  'A view of a member is wrong while the observer is up, paused or not, and either the two are not separated (see false_deaths_per_member_hour) ' +
  'and it does not list the current life as alive, or the member is down, leaving, paused or cut off from it (see partition_detection_ms) and it ' +
  'lists it as alive or suspect. A relapse that lasts until such an absence ends is left out if it began in its last second, or after the launch of ' +
  'the next process. Byzantine members count only as members that are down. If the protocol does not converge, a view may lack members that it never listed.';

const FOLLOWS =
  'A view of a member that is cut off follows that partition. Any other follows the last fault to begin or end by the time at which the member ' +
  'became absent or, if it runs, at which the view became wrong';

const WRONG_CLOCK = {
  from: 'each moment at which such a view is wrong, and none was',
  until: 'none is wrong. These times are added up',
  never: 'censored if one is wrong at the final read',
};

const CRASH = 'the start of the fault that kills the member; its exit if it was leaving or ended by itself';

const INTERRUPTED =
  'censored at the end of the run. If either member goes down first, censored then if the wait was longer than 1 s and than twice every ' +
  'completed sample of the protocol, and otherwise left out';

/** Real systems are polled every 100 ms, and real processes are scheduled late. */
const TIME_RESOLUTION = { text: 'exact in sim; real systems are polled every 100 ms', absolute: 250 };
const RATE_RESOLUTION = {
  text: 'one false positive: 36 per member-hour with 5 members and 20 s of load',
  relative: 0.1,
};

export const MEMBERSHIP_METRICS: readonly MetricSpec[] = [
  distribution('detection_ms', 'ms', SCOPES, {
    title: 'failure detection',
    doc: 'Time from a crash or host failure until an observer permanently marks the member dead.',
    sample:
      'one crash (or stop, except for a restart in a rollout) and one observer that was up and listed the member as alive or suspect. Left out are Byzantine ' +
      'observers, and those that before the clock stopped were paused, went down, or had their link to the member affected in either ' +
      'direction by a partition or by packet loss above 50%',
    clock: {
      from: CRASH,
      until: `${FOR_GOOD} the member is up again, and once its next process was launched`,
      never:
        'censored at the restart of the member, or at the end of the run. After a host failure the restart is the end of the fault, when the host responds again',
    },
    resolution: TIME_RESOLUTION,
    compared: [
      { statistic: 'p50', least: 5 },
      { statistic: 'max', least: 5 },
    ],
  }),
  number('unnoticed_death_ms', 'ms', SCOPES, {
    title: 'longest undetected crash',
    doc: 'The longest downtime that some observer never detected; 0 if all observers detected all crashes.',
    sample: 'the longest of the censored samples of detection_ms',
    clock: {
      from: CRASH,
      until: 'the member restarts',
      never: 'a lower bound if such a member is still down at the end of the run',
    },
    resolution: TIME_RESOLUTION,
    compared: [{ least: 1000 }],
  }),
  distribution('first_detection_ms', 'ms', SCOPES, {
    title: 'first detection',
    doc: 'Time from a crash until the first observer marks the member dead.',
    sample: 'one crash that has samples of detection_ms: the smallest of them',
    clock: {
      from: CRASH,
      until: 'the first of those observers marks the member dead or left',
      never: 'if none does, censored at the restart of the member, or at the end of the run',
    },
    resolution: TIME_RESOLUTION,
    isComparedInSearches: true,
  }),
  distribution('partition_detection_ms', 'ms', SCOPES, {
    title: 'partition detection',
    doc: 'Time until an observer permanently marks an unreachable member dead.',
    sample:
      'one partition, one member and one observer that listed it as alive or suspect when the partition began, if that cuts the member ' +
      'off: it leaves no path for messages from the member to the observer. Left out are Byzantine members, observers that ' +
      'are the victims of a step, as in the wait `detected`, observers that ' +
      'were paused or down while the clock ran, and pairs for which a pause of the member or another blocked link (see detection_ms) ' +
      'began before the partition and lasted beyond the start of the clock',
    clock: {
      from: 'the start of the partition, or when the member went down if it was down then',
      until: `${FOR_GOOD} the partition ends`,
      never: 'censored at the end of the partition',
    },
    resolution: TIME_RESOLUTION,
    compared: [{ statistic: 'p50', least: LEAST_RECOVERY_MS }],
  }),
  distribution('return_ms', 'ms', SCOPES, {
    title: 'rejoin',
    doc: 'Time from the restart of a member until it responds and an observer lists it as alive at its current address.',
    sample:
      'one restart and one observer that was up when the member came up, and has a status of the member in that boot. Left out are Byzantine members, and ' +
      'pairs that are still separated (see false_deaths_per_member_hour) when the clock stops. After its own restart, an observer lists ' +
      'only what it recalled or has reported since',
    clock: {
      from:
        'the restart (for a real system, the launch of the new process), or the end of the last separation of the two if that is later. ' +
        'Of those that end by the first response, only faults of the link count',
      until:
        'the member is up, and the observer lists the current life of the member as alive, and not only under an id or at an address that the member had in an earlier boot and has given up',
      never: `${INTERRUPTED}. A process that runs and never responds has a censored sample for each observer that runs at the end`,
    },
    resolution: TIME_RESOLUTION,
    compared: [{ statistic: 'max', least: LEAST_RECOVERY_MS }],
  }),
  distribution('refutation_ms', 'ms', SCOPES, {
    title: 'refutation',
    doc: 'Time until an observer that suspected a running member, or marked it dead, lists it as alive again.',
    sample:
      'one suspicion (see false_deaths_per_member_hour) at one observer that began before the end of the load, whatever caused it. Left ' +
      'out if it ends before its clock starts',
    clock: {
      from: 'the latest of: the start of the suspicion, the end of each separation that caused that start, and the end of each separation of the two that overlaps the suspicion',
      until: 'the observer lists the member as alive',
      never: INTERRUPTED,
    },
    resolution: TIME_RESOLUTION,
    compared: [{ statistic: 'p50', least: LEAST_RECOVERY_MS }],
  }),
  number('false_suspicions_per_member_hour', '1/h', SCOPES, {
    title: 'false suspicions',
    doc: 'How often a running, reachable member was suspected, per member-hour of load.',
    sample:
      'as false_deaths_per_member_hour, but of the starts of suspicions, each until its end. In a system that shows no status "suspect", ' +
      'a suspicion starts with "dead"',
    resolution: RATE_RESOLUTION,
    compared: [{ least: 0.5, dependsOnPace: true }],
  }),
  number('false_deaths_per_member_hour', '1/h', SCOPES, {
    title: 'false positives',
    doc: 'How often a running, reachable member was marked dead, per member-hour of load.',
    sample:
      `${SUSPICION} ${SEPARATED} ${CAUSE} A false positive is a "dead" mark before the end of the load that no separation causes, and lasts ` +
      'until its suspicion ends. False positives about one member that overlap in time are one. Their number, over all membership protocols, is ' +
      'divided by the hours that all members together were up, and not leaving, before the end of the load',
    resolution: RATE_RESOLUTION,
    compared: [{ least: 0.5, dependsOnPace: true }],
  }),
  number('flaps_per_member_hour', '1/h', SCOPES, {
    title: 'flaps',
    doc: 'How often a running member was marked dead and then alive again, also over a bad link, per member-hour of load.',
    sample:
      'as false_deaths_per_member_hour, but of the "dead" marks, whatever caused them, whose suspicion ends because the observer lists the ' +
      'member as alive. Left out are those for which a separation that could cause them ends from 1 s before the suspicion begins until 1 s after it ends',
    resolution: { ...RATE_RESOLUTION, text: 'one flap: 36 per member-hour with 5 members and 20 s of load' },
  }),
  distribution('wrong_views_ms', 'ms', [...SCOPES, 'during'], {
    title: 'wrong views',
    doc: 'For each fault, the time in which any view was wrong, during the fault and after it.',
    sample: `one fault in one membership protocol, with the wrong views that follow it. ${WRONG} ${FOLLOWS}`,
    clock: WRONG_CLOCK,
    resolution: {
      text: 'exact in sim; real systems are polled every 100 ms, at each end of an interval',
      absolute: 400,
    },
    compared: [{ statistic: 'p50', least: 250 }],
  }),
  distribution('bystander_wrong_views_ms', 'ms', [...SCOPES, 'during'], {
    title: 'wrong views of bystanders',
    doc: 'For each fault, the time in which members that it did not touch were wrong about each other.',
    sample:
      'as for wrong_views_ms, but of a fault that leaves two correct members untouched, and of the views between such members that become ' +
      'wrong while both run and are connected. A fault touches its targets. A fault of the links between two sides touches the smaller side, ' +
      'or of equal ones that whose messages it affects first in the plan. Any other fault of links touches all members',
    clock: WRONG_CLOCK,
    resolution: TIME_RESOLUTION,
    // It is mostly 0. A few faults that are followed by a chance suspicion move neither the median nor exceed this.
    compared: [{ statistic: 'p50', least: 1000 }],
  }),
  distribution('merge_ms', 'ms', SCOPES, {
    title: 'partition recovery',
    doc: 'Time from the end of a partition until the views are right and stay right; 0 if they were.',
    sample:
      'one partition that ended before the run did, in one membership protocol: its views_convergence_ms, less the later partitions within it. ' +
      'If the protocol does not converge, a view may lack members that it never listed',
    clock: {
      from: 'as for convergence_ms',
      until: 'as for views_convergence_ms',
      never: 'censored at the end of the recovery',
    },
    resolution: TIME_RESOLUTION,
    compared: [{ statistic: 'max', least: LEAST_RECOVERY_MS }],
  }),
  number('partitions_unmerged', 'count', [], {
    title: 'unrecovered partitions',
    doc: 'Partitions after which a running member stayed suspected or marked dead until the end of the run.',
    sample: 'the censored samples of merge_ms; not due if no partition healed',
    resolution: { text: 'exact' },
    isComparedInSearches: true,
  }),
];
