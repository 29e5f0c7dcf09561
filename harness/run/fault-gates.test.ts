import { expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { FaultGates } from './fault-gates.ts';

const step = { type: 'restart', restart: 'with-state', graceMs: 1000, atMs: 0, untilMs: 1 } as const;
const first: PlannedFault = { ...step, id: 'a', targets: ['n2'] };
const second: PlannedFault = { ...step, id: 'b', targets: ['n1'], after: 'a', minReadyMs: 5000 };

it('holds a step back again if the member before it does not stay ready', () => {
  let isReady = true;
  const gates = new FaultGates([first, second], {
    tracksReadiness: false,
    hasPassed: () => isReady,
    mayDeploy: () => true,
  });
  gates.ended(first);
  const releases = gates.release();
  expect(releases).toEqual([{ fault: second }]);
  isReady = false;
  expect(releases.map((release) => gates.use(release))).toEqual([false]);
  expect(gates.release()).toEqual([]);
  isReady = true;
  expect(gates.release().map((release) => gates.use(release))).toEqual([true]);
});
