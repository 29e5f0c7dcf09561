import { expect, test } from 'vitest';
import type { Plan } from '../../model/plan.ts';
import { type ContainerBackend, checkContainerSupport } from './container-support.ts';

const step = { id: 'rollout-1', atMs: 0, untilMs: 1, targets: ['n1'] };
const restart = { type: 'restart', ...step, restart: 'with-state', graceMs: 1000, newAddress: true };
const check = (backend: ContainerBackend, parts: object) => () =>
  checkContainerSupport({ members: [{ name: 'n1' }], channels: [], faults: [], ...parts } as unknown as Plan, backend);

test.each(['--cluster docker', '--cluster kubernetes', '--attach'] as const)(
  '%s refuses fault types and fields that it does not know',
  (backend) => {
    check(backend, { faults: [restart], unset: undefined })();
    expect(check(backend, { novel: 1 })).toThrow(`${backend} does not support "novel"`);
    expect(check(backend, { members: [{ name: 'n1', novel: 1 }] })).toThrow('"novel" (given: n1)');
    expect(check(backend, { faults: [{ ...restart, novel: 1 }] })).toThrow('"novel" (given: --rollout)');
    expect(check(backend, { faults: [{ ...step, id: 'f', type: 'novel' }] })).toThrow('"novel" (given: --novel)');
  },
);

test.each(['add', 'remove'])("the fault %s is refused in a user's cluster only", (type) => {
  const faults = [{ ...step, id: 'scale-1', type }];
  check('--cluster docker', { faults })();
  expect(check('--attach', { faults })).toThrow(
    /ing members \(given: --scale\); leave it out, or run without --attach/,
  );
});

test('an upgrade may change the settings of members that hearsay starts, and the build only where that is installed', () => {
  const faults = [{ ...restart, version: 'new' }];
  check('--cluster kubernetes', { faults, channels: [{ upgrade: {} }] })();
  expect(check('--attach', { faults })).toThrow('does not support upgrades');
  const plan = { members: [], faults, channels: [{ upgrade: { needsBuild: true } }] };
  expect(check('--cluster kubernetes', plan)).toThrow('another image, binary or module (given: --upgrade-to)');
  checkContainerSupport(plan as unknown as Plan, '--cluster docker', { hasNewBuild: true });
});
