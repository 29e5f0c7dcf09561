/** What is refused before a run has no value in it, and most of what has no value is refused. */
import { expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES } from '../../harness/app/registry.testkit.ts';
import { IS_THOROUGH, measureOnSim, planOf, seedCount } from '../../harness/test/e2e/scenario.testkit.ts';
import { planOfSteps, randomSteps } from '../../harness/test/steps/steps.testkit.ts';
import { METRICS } from '../facts/metrics/catalogue.ts';
import { checkedChannels } from '../model/claims/channel-claims.ts';
import { conditionsOf } from '../model/claims/conditions.ts';
import type { Plan } from '../model/plan.ts';
import { readMetric } from '../model/results/measurements.ts';
import { whyUnmeasurable } from './measurable.ts';
import { scopesOf } from './scope.ts';
import { parseSlo } from './slo-file.ts';

const SCOPES = { workloads: ['register', 'membership', 'broadcast'], channels: ['swim', 'push', 'anti-entropy'] };

const SLOS = METRICS.flatMap((spec) =>
  ['', ...scopesOf(spec, SCOPES).map((scope) => `${scope}/`)].map((prefix) =>
    parseSlo(`${prefix}${spec.name}${spec.shape === 'number' ? '' : '.max'}`, '< 1', 'test', SCOPES),
  ),
);

/** Returns the SLOs that are ruled out although they have a value, and the unscoped ones that lack one unforeseen. */
function compare(plan: Plan) {
  const conditions = conditionsOf(plan, 'sim');
  const channels = checkedChannels(plan, conditions, ANALYZER_DEPENDENCIES.protocols);
  const measured = measureOnSim(plan);
  const results = SLOS.map((slo) => ({
    slo,
    isRuledOut: whyUnmeasurable(slo, { plan, channels, conditions, isSimulated: true }) !== undefined,
    hasValue: readMetric(measured, slo.name) !== undefined,
  }));
  return {
    wrong: results.filter(({ isRuledOut, hasValue }) => isRuledOut && hasValue).map(({ slo }) => slo.name),
    unforeseen: results
      .filter((each) => !each.slo.scope && !each.isRuledOut && !each.hasValue)
      .map(({ slo }) => slo.metric),
  };
}

/** Whether these have a value depends on what the members do. */
const BY_CHANCE = ['refutation_ms', 'push_probability', 'pull_probability', 'adapted_fanout', 'usefulness'];

/** A member that is told to stop may have to be killed, or may leave first. */
const AFTER_A_STOP = ['failed_leaves', 'detection_ms', 'first_detection_ms', 'unnoticed_death_ms'];

const small = { nodes: 5, timeMs: 8000 };

it.each<[string, Parameters<typeof planOf>[1], readonly string[]]>([
  ['no fault', {}, ['swim']],
  ['no views', { partition: true }, ['push']],
  ['a crash', { kill: 'one' }, ['swim', 'anti-entropy']],
  ['a pause', { pause: 'one' }, ['swim']],
  ['a partition', { partition: true }, ['swim', 'push']],
  ['a rollout', { rollout: true }, ['swim']],
  ['new members', { scale: '+1' }, ['swim']],
  ['fewer members', { scale: '-1' }, ['swim']],
  ['a replacement', { replace: 'one' }, ['swim']],
])('with %s, exactly the metrics without a value are ruled out', (name, faults, protocols) => {
  const { wrong, unforeseen } = compare(planOf(name, faults, { ...small, protocols }));
  expect(wrong).toEqual([]);
  const open = [...BY_CHANCE, ...(['rollout', 'replace', 'scale'].some((type) => type in faults) ? AFTER_A_STOP : [])];
  expect(unforeseen.filter((metric) => !open.includes(metric))).toEqual([]);
});

it('no metric of random steps is ruled out although it has a value', {
  timeout: IS_THOROUGH ? 300_000 : 60_000,
}, () => {
  for (let seed = 0; seed < seedCount(12, 100); seed++) {
    const steps = randomSteps(String(seed), { isElastic: true });
    expect(compare(planOfSteps(steps, { protocols: seed % 2 ? ['swim'] : ['swim', 'anti-entropy'] })).wrong).toEqual(
      [],
    );
  }
});
