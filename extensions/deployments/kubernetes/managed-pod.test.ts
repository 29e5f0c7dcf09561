import { expect, test } from 'vitest';
import type { Kubectl } from './kubectl.ts';
import { removeOrphans } from './managed-pod.ts';

const HOUR_MS = 3_600_000;

test('removes the pods of killed runs, and keeps those of running or starting runs', async () => {
  const pod = (run: string, phase: string, ageMs: number, role?: string) => ({
    metadata: {
      creationTimestamp: new Date(Date.now() - ageMs).toISOString(),
      labels: { 'hearsay.run': run, ...(role === undefined ? {} : { 'hearsay.role': role }) },
    },
    status: { phase },
  });
  const items = [
    pod('goes-on', 'Running', HOUR_MS),
    pod('goes-on', 'Running', HOUR_MS, 'member'),
    pod('begins', 'Pending', 1000, 'member'),
    pod('killed', 'Succeeded', 1000),
    pod('killed', 'Running', HOUR_MS, 'member'),
    pod('stuck', 'Pending', HOUR_MS),
  ];
  const calls: string[] = [];
  const remove = async (...args: readonly string[]): Promise<string> => {
    calls.push(args.join(' '));
    return 'pod/a\npod/b\n';
  };
  expect(await removeOrphans({ list: async () => items, delete: remove } as unknown as Kubectl)).toBe(2);
  expect(calls).toEqual([expect.stringMatching(/^pods --selector hearsay.run,hearsay.run notin \(goes-on,begins\) /)]);
});
