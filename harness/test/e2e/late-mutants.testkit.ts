/** Test support: mutants that do the right thing after their bound. A second fault masks these most easily. */
import { listMutants } from './mutants.testkit.ts';

export const LATE_MUTANTS = listMutants({
  swim: {
    /** Each suspicion timer is set a second time, for 10 s. */
    swimDetectsLate: [
      [
        'swim/view.ts',
        'acceptUpdate(state, [timer.n, timer.l, timer.i, DEAD, state.self], ctx);',
        'if (!timer.isRepeated) ctx.setTimer(10_000, { ...timer, isRepeated: true }); else $&',
      ],
    ],
  },
  consul: {
    /** Each suspicion timer is set a second time, for 12 s. */
    consulDetectsLate: [
      [
        'consul/view.ts',
        'if (confirmationsOf(suspicion) !== timer.c || state.left) return;',
        '$& if (!timer.isRepeated) return ctx.setTimer(12_000, { ...timer, isRepeated: true });',
      ],
    ],
  },
  cassandra: {
    cassandraDetectsLate: [
      [
        'cassandra/liveness.ts',
        'isConvicted(now, ctx.settings.phiThreshold)',
        'isConvicted(now, 10 * ctx.settings.phiThreshold)',
      ],
    ],
  },
  'anti-entropy': {
    antiEntropyConvergesLate: [
      ['anti-entropy/anti-entropy.ts', "(ctx.settings.intervalMs, 'round')", "(20 * ctx.settings.intervalMs, 'round')"],
    ],
  },
  push: {
    pushConvergesLate: [
      ['push/push.ts', "(ctx.settings.intervalMs, 'round')", "(20 * ctx.settings.intervalMs, 'round')"],
    ],
  },
});
