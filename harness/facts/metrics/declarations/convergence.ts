import { distribution, LEAST_RECOVERY_MS, type MetricSpec, number } from '../declaration.ts';

export const CONVERGENCE_METRICS: readonly MetricSpec[] = [
  distribution('convergence_ms', 'ms', ['channel', 'after'], {
    title: 'convergence',
    doc: 'Time from the end of each fault, and of the load, until all running members have the same data and the right members.',
    sample:
      'each protocol that declares that it converges, and each end of a fault that is not permanent, and the end of the load; for data, ' +
      'only if a write or broadcast was acknowledged by the start of the clock',
    clock: {
      from:
        'that end or, if a blocking fault is active then, the first moment at which none is. Partitions and faults that stop or pause ' +
        'a member for a time are blocking; under others, such as loss, the clock runs. If a blocking fault begins before the clock stops, ' +
        'a completed sample lies between the time until that fault began and the whole time',
      until:
        'data: every write and broadcast acknowledged by the start has reached all receivers, as in write_all_ms and broadcast_all_ms but including those that were down, and ' +
        'each member that had lost its state by then and runs at the end has again the writes acknowledged before its restart, or newer ' +
        'ones (before its next restart, if it loses its state again first). ' +
        'Broadcasts that a real system with a member list has lost are left out. ' +
        'Membership: the first moment at which no member is starting or yet to restart, and each running member lists every other one as ' +
        'alive in its current life, and none that is gone as alive or suspect. Byzantine members are ignored. It is 0 if that holds at the start',
      never:
        'censored when the members are stopped at the end of the run; at 0 if only polls show it and the clock started before the end of the load',
    },
    resolution: {
      text:
        'exact from apply, deliver and status lines; real systems report their views every 100 ms. Without such lines the sample lies ' +
        'between the last unequal poll (0 if there is none, or if the clock started before the end of the load) and the first poll from ' +
        'which the views of all running members stayed equal. The data of a real system, or of a membership protocol, counts in this way, and ' +
        'only after the load. After faults too, the writes that were acknowledged by the start and read back count with the bounds of ' +
        'write_all_ms, except those that a receiver never got if the last poll was equal. If a `check` step follows the fault without a ' +
        'sleep or wait, its last unequal poll and the next one give these bounds instead',
      absolute: 100,
    },
    changed:
      'It was measured by polls, for data only, and only from the end of the load, which is now after:load/convergence_ms; it now also ' +
      'starts at the end of each fault and includes membership, so it usually rises.',
    compared: [{ statistic: 'max', least: LEAST_RECOVERY_MS }],
  }),
  distribution('recovery_ms', 'ms', [], {
    title: 'recovery at a check',
    doc: 'Time that a `check` step waited until views and data agreed and every member served.',
    sample: 'each `check` step that ended or gave up',
    clock: {
      from: 'the start of the step',
      until:
        'the first poll from which all views and data stayed right and equal or, if a member then took 250 ms or more to serve a request, ' +
        'the last such response',
      never: 'censored when the step gives up',
    },
    resolution: {
      text: 'members are polled every 50 to 250 ms, plus the time that a poll takes. Polls of a real system read up to ten keys that were written or differed; an equal one counts if the next finds all keys equal',
      absolute: 250,
    },
  }),
  number('channels_unequal', 'count', [], {
    title: 'unconverged protocols',
    doc: 'Protocols that had not converged at the end of the run.',
    sample:
      'the protocols with a sample of after:load/convergence_ms in which that sample never completed, or whose correct running members ' +
      'had different views in the last poll',
    resolution: { text: 'exact' },
    changed: 'It now includes membership, and acknowledged data that is missing from equal views, so it may rise.',
  }),
];
