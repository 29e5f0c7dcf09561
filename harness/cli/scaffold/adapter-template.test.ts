import { expect, test } from 'vitest';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { requestOf } from '../../test/e2e/scenario.testkit.ts';
import { adapterText, type Launch } from './adapter-template.ts';

test.each<Launch>([
  { type: 'process', program: 'server' },
  { type: 'go', program: 'server', source: '.', help: '' },
])("the partition of a $type service's usual run outlasts its detection bound", (launch) => {
  const exported = new Function(adapterText('store', launch, 'docs').replace('export default', 'return'))();
  const system = completeAdapter(exported, 'adapter.mjs');
  const request = requestOf('1', { partition: true }, { nodes: 3, timeMs: exported.usualTimeMs, protocols: ['store'] });
  const plan = makePlan(request, { ...PLAN_CATALOG, protocols: [system] });
  const { detectionMs = Number.NaN } = system.bounds({}, conditionsOf(plan, 'netns'));
  expect(Math.max(...plan.faults.map(({ atMs, untilMs }) => untilMs - atMs))).toBeGreaterThan(detectionMs);
});
