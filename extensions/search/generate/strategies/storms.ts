import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { split } from '../../../../util/rng.ts';
import { withLivenessMode } from '../liveness-mode.ts';
import { pickOne } from '../pick.ts';
import { withRestartStorm } from '../restart-storm.ts';
import { cheapSizes, type Strategy, systemOf } from '../target.ts';
import { quietRequest } from './sequence.ts';

const onQuietCluster = (name: string, timeMs: number, addFaults: typeof withRestartStorm): Strategy => ({
  name,
  weight: (target) => (target.isSimulated && systemOf(target) !== undefined ? 0.04 : 0),
  plan(target, { seed }) {
    const nodes = pickOne(split(seed, 'size'), cheapSizes(target));
    const plan = addFaults(makePlan(quietRequest(target, seed, nodes, timeMs), target.catalog), target.catalog, seed);
    return plan.faults.length === 0 ? undefined : plan;
  },
});

/** It is short, because starting a process is costly. */
export const restartStorm = onQuietCluster('restart-storm', 2500, withRestartStorm);
export const healedCore = onQuietCluster('healed-core', 6000, withLivenessMode);
