import { partMetric, type RecoveryPart } from '../../../model/results/recoveries.ts';
import { distribution, LEAST_RECOVERY_MS, type MetricSpec, number } from '../declaration.ts';

const HEAL = 'as for convergence_ms';
const NEVER = 'censored at the end of the recovery';

type PartDetails = Pick<MetricSpec, 'doc' | 'sample' | 'resolution'> & { readonly until: string };

const part = (name: RecoveryPart, { until, ...details }: PartDetails): MetricSpec =>
  distribution(partMetric(name), 'ms', name === 'views' ? ['channel', 'after', 'step'] : ['channel', 'after'], {
    title: `convergence of ${name}`,
    ...details,
    clock: { from: HEAL, until, never: NEVER },
  });

export const CONVERGENCE_METRICS: readonly MetricSpec[] = [
  distribution('convergence_ms', 'ms', ['channel', 'after'], {
    title: 'convergence',
    doc: 'Time from the end of each fault, and of the load, until views, data, reliable broadcasts and service are right and stay right.',
    sample:
      'each protocol that converges or has reliable broadcasts, and each end of a fault that is not permanent, and the end of the load. ' +
      'It is the slowest of the four parts that were observed',
    clock: {
      from:
        'that end or, if a blocking fault is active then, the first moment at which none is. Partitions and faults that stop or pause ' +
        'a member for a time are blocking; under others, such as loss, the clock runs. If a blocking fault begins before the clock stops, ' +
        'a completed sample lies between the time until that fault began and the whole time',
      until:
        'the last part is right. Views are followed until the next fault, and the other parts until the next `check` step has ended. Without these, they are followed to the end of the run',
      never: 'censored at the end of the recovery, and if its check gives up',
    },
    resolution: { text: 'that of its slowest part', absolute: 100 },
    compared: [{ statistic: 'max', least: LEAST_RECOVERY_MS }],
  }),
  part('views', {
    doc: 'The part of convergence until each running member lists exactly the running members.',
    sample: 'each sample of convergence_ms of a membership protocol. Byzantine members are ignored',
    until:
      'no member is starting or yet to restart, and each running member lists every other one as alive in its current life, and none ' +
      'that is gone as alive or suspect. A refutation has reached all views. Views that go wrong again count until the next fault, the next planned start of a member or the final read, ' +
      'also after a check has passed. While another fault lasts, they count for 750 ms',
    resolution: {
      text: 'exact from status lines; real systems report their views every 100 ms. A difference that only polls show lies between two of them',
      absolute: 100,
    },
  }),
  part('data', {
    doc: 'The part of convergence until all running members have the data that was written before the clock started.',
    sample:
      'each sample of convergence_ms of a protocol that has acknowledged a write by then. It is not observed if the data of a real ' +
      'system is not compared, or if a run without checks does not read back its writes',
    until:
      'a protocol: every such write has reached all receivers, and each member that lost its state has it again. A real system: all ' +
      'members return the same values, also of preloaded keys. If reads repair the data, the time has no upper bound',
    resolution: {
      text:
        'exact from apply lines. In a run with checks, a real system is compared every 40 ms or 5% of the time so far, in up to twenty ' +
        'keys; an equal sample counts if the next comparison finds all keys equal. In other runs, the time has the bounds of ' +
        'write_all_ms for the writes that were read back, and after the load those of the polls',
      absolute: 100,
    },
  }),
  part('broadcasts', {
    doc: 'The part of convergence until all members have the reliable broadcasts that were accepted before the clock started.',
    sample:
      'each sample of convergence_ms of a protocol that guarantees broadcast-safety. Missing best-effort broadcasts are counted in the ' +
      "run's `recoveries` instead",
    until:
      'every running member that has never lost its state has delivered those that were accepted after it first started',
    resolution: { text: 'that of delivery_ms', absolute: 100 },
  }),
  part('service', {
    doc: 'The part of convergence until a real system serves a request of every workload through each member.',
    sample: 'each sample of convergence_ms of a real system. It is observed only in a run with checks',
    until:
      'as many members serve each kind of request as did before the first fault, and none reports being out of service. Requests are ' +
      'sent at the heal and again at the end of the check, where failures count if they last for 100 ms',
    resolution: {
      text:
        'failed requests are repeated after 40 ms or 5% of the time so far. A request that could repair or overwrite the data waits ' +
        'until that agrees, so its lower bound may be 0',
      absolute: 100,
    },
  }),
  distribution('recovery_ms', 'ms', [], {
    title: 'recovery at a check',
    doc: 'Time from the start of a `check` step until all parts that the subject guarantees are right and stay right.',
    sample: 'each `check` step that ended or gave up',
    clock: {
      from: 'the start of the step',
      until: 'as for convergence_ms, over all protocols. The two are equal if the check directly follows the heal',
      never: 'censored when the step gives up',
    },
    resolution: { text: 'that of its slowest part', absolute: 100 },
  }),
  number('channels_unequal', 'count', [], {
    title: 'unconverged protocols',
    doc: 'Protocols that had not converged at the end of the run.',
    sample:
      'the protocols with a sample of after:load/convergence_ms in which that sample never completed, or whose correct running members ' +
      'had different views in the last poll',
    resolution: { text: 'exact' },
  }),
];
