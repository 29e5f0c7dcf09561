import { distribution, type MetricSpec, number } from '../declaration.ts';
import { LOAD_METRICS } from './load.ts';

const DEGRADED =
  'An operation is degraded if it ended as fail (except a no-op, such as a compare-and-set that found another value) or as info, or if ' +
  'it took, from invocation to response, more than twice the baseline plus 1 ms in the simulator or 100 ms on a real cluster. The ' +
  'baseline is the p99 of the ok operations of its workload and name that ended before the first fault (0 if none). If these are fewer ' +
  'than 5, the value and its lower bound use the median of all such ok operations instead, if that is higher. An operation that was slow ' +
  'only because the host stalled counts only for the upper bound';
const ENDED =
  'all client operations that ended, including reads of views and those sent to members that were down or paused';

export const OPERATIONS_METRICS: readonly MetricSpec[] = [
  distribution('operation_ms', 'ms', ['workload', 'during', 'step'], {
    title: 'client latency',
    operations: 'any',
    doc: 'Time until a running member responds to a client operation. Refusals count in the error rate instead.',
    sample:
      'an operation, including a read of a view, on a non-Byzantine member: one that ended as ok, unless the member was paused between ' +
      'invocation and response; or one that ended as info, if the member was up, not paused and not leaving or being killed for all of ' +
      "that time (on a real cluster, with a margin of 50 ms). Only the load's operations count, and not hearsay's probes or read-backs",
    clock: {
      from: 'the sending of the request. Any wait in hearsay before that is `send_delay_ms`',
      until: 'its ok response',
      never: 'an operation that ended as info, such as by a timeout, has no result and is censored at that moment',
    },
    resolution: { text: 'exact; includes scheduling delays on a real cluster', absolute: 250 },
    compared: [
      { statistic: 'p50', least: 1 },
      { statistic: 'p99', least: 1 },
    ],
  }),
  ...(['ok', 'fail', 'info'] as const).flatMap((type): MetricSpec[] => {
    const meaning = { ok: 'they took effect', fail: 'they did not take effect', info: 'they may have taken effect' }[
      type
    ];
    return [
      number(`operations_${type}`, 'count', ['workload'], {
        title: `${{ ok: 'ok', fail: 'failed', info: 'indeterminate' }[type]} operations`,
        operations: 'any',
        doc: `Client operations that ended as ${type}: ${meaning}.`,
        sample: `the number that ended as ${type}, of ${ENDED}`,
        resolution: { text: 'one operation' },
      }),
      number(`operations_${type}_share`, 'share', ['workload'], {
        title: `${{ ok: 'ok', fail: 'failed', info: 'indeterminate' }[type]} operations`,
        operations: 'any',
        doc: `Of the client operations that ended: the fraction that ended as ${type}.`,
        sample: `the fraction that ended as ${type}, of ${ENDED}`,
        resolution: { text: 'one operation' },
      }),
    ];
  }),
  number('running_ok_share', 'share', [], {
    title: 'ok on running members',
    operations: 'any',
    doc: 'Of the client operations on running members, including reads of views: the fraction that ended as ok.',
    sample:
      'the fraction that ended as ok, of the client operations that ended. Left out: operations on Byzantine members, those whose ' +
      'member was paused before they ended, and failed ones whose member was down or leaving by then',
    resolution: { text: 'one operation' },
    compared: [{ isBetterWhenHigher: true, least: 0.001, mayLackBaseline: true, dependsOnPace: true }],
  }),
  number('impaired_operations_share', 'share', ['during'], {
    title: 'degraded operations',
    operations: 'any',
    doc: 'Fraction of the client operations during a fault that failed, were indeterminate, or were clearly slower than before it.',
    sample: `the degraded fraction of ${ENDED}, that were invoked while a fault of the type was active. ${DEGRADED}`,
    resolution: { text: 'one operation' },
  }),
  number('impaired_ms', 'ms', ['during'], {
    title: 'degraded period',
    operations: 'any',
    doc: 'Time from the start of a fault to the last degraded operation during it; 0 if there was none.',
    sample: `the longest such time over the degraded operations that were invoked while a fault of the type was active. ${DEGRADED}`,
    clock: {
      from: 'the start of the earliest fault of the type that was active at the invocation',
      until: 'the invocation',
      never:
        'there is no upper bound if every operation of the run from the last of these on is degraded, as counted for the lower bound, since no recovery was seen',
    },
    resolution: { text: 'the time between two operations', absolute: 100 },
  }),
  ...LOAD_METRICS,
];
