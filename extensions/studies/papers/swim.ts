/** SWIM (Das, Gupta, Motivala 2002): time to first detection, and false suspicions of live members. */
import { falseSuspicionWhenProbed, firstProbePeriods, longestProbeGap } from '../../../impl/theory/detection.ts';
import { type Paper, type PaperCell, SMALL_VALUE } from './cell.ts';
import { probeRandomTargets, probeRotatedTargets } from './swim-first-probe.ts';
import { simulateProbes } from './swim-probes.ts';

const FIRST_PROBE: readonly (readonly [n: number, random: number, roundRobin: number])[] = [
  [8, 1.515, 1.46],
  [32, 1.567, 1.55],
  [128, 1.578, 1.57],
];
const PROBE_COUNTS = { full: 400_000, quick: 100_000 } as const;

const FALSE_SUSPICIONS: readonly (readonly [deliveryRate: number, k: number, published: number])[] = [
  [0.95, 0, 0.154],
  [0.95, 1, 0.0286],
  [0.95, 3, 9.8e-4],
  [0.9, 0, 0.301],
  [0.9, 1, 0.103],
  [0.9, 3, 0.0122],
];
/** The simulated group size. The paper's formula assumes a large group. */
const N = 64;
/**
 * The target number of suspicions; the relative error falls with its square root. Small values need fewer: their
 * tolerance is wider.
 */
const TARGET_EVENTS = { full: 3000, quick: 1500 } as const;
const TARGET_SMALL_EVENTS = 600;
const MAX_PROBES = { full: 3_000_000, quick: 200_000 } as const;

export const swimFirstProbe: Paper = {
  name: 'swim-detection',
  reproduce({ seed, quick }) {
    const probes = quick ? PROBE_COUNTS.quick : PROBE_COUNTS.full;
    const cells = FIRST_PROBE.flatMap(([n, random, roundRobin]): PaperCell[] => {
      const sampled = probeRandomTargets(n, Math.ceil(probes / n), seed);
      const shuffled = probeRotatedTargets(n, Math.max(20 * n, Math.ceil(probes / n)), seed);
      const row = `n=${n}`;
      return [
        {
          row,
          figure: 'first probe, random targets, periods',
          published: random,
          simulated: firstProbePeriods(n),
          measured: sampled.meanPeriods,
        },
        { row, figure: 'first probe, shuffled list, periods', simulated: roundRobin, measured: shuffled.meanPeriods },
        {
          row,
          figure: 'longest gap between probes, at most 2n-1',
          published: 2 * n - 1,
          simulated: longestProbeGap(n),
          measured: shuffled.longestGap,
          between: [1, 2 * n - 1],
        },
      ];
    });
    return {
      name: 'swim-detection',
      title: 'SWIM (Das et al. 2002), sections 3.1 and 4.3: first detection of a crash',
      method: `targets by impl/primitives/rotation.ts, or sampled at random, ${probes} probes or more`,
      cells,
    };
  },
};

export const swimFalseSuspicions: Paper = {
  name: 'swim-false',
  reproduce({ seed, quick }) {
    const defaultEvents = quick ? TARGET_EVENTS.quick : TARGET_EVENTS.full;
    const maxProbes = quick ? MAX_PROBES.quick : MAX_PROBES.full;
    const cells = FALSE_SUSPICIONS.map(([deliveryRate, k, published]): PaperCell => {
      const simulated = falseSuspicionWhenProbed({ arrives: deliveryRate, alive: 1, indirect: k });
      const events = published < SMALL_VALUE ? TARGET_SMALL_EVENTS : defaultEvents;
      // A probed member is probed by 1.6 members per period on average.
      const probesNeeded = Math.ceil((1.6 * events) / simulated);
      const periods = Math.ceil(Math.min(maxProbes, probesNeeded) / N);
      const counts = simulateProbes({
        n: N,
        arrives: deliveryRate,
        indirect: k,
        periods,
        seed: `${seed} ${deliveryRate} ${k}`,
      });
      return {
        row: `q_ml=${deliveryRate} k=${k}`,
        figure: 'false suspicion rate',
        published,
        simulated,
        measured: counts.falseSuspicions / counts.probedMemberPeriods,
        notGated: probesNeeded > maxProbes ? 'too few probes' : undefined,
      };
    });
    return {
      name: 'swim-false',
      title: 'SWIM (Das et al. 2002), section 3.1: false suspicions at q_f = 1',
      method: `the probes of impl/swim among ${N} members in lock-step, updates withheld; per member and period in which it was probed`,
      cells,
    };
  },
};
