import { expect, test, vi } from 'vitest';
import type { Backend, MemberTask } from '../common/backend.ts';
import type { MemberEvents } from '../common/deployment.ts';
import { KeptMembers } from './kept-members.ts';

test('a member that outlives its run is neither inspected nor signalled', async () => {
  const [inspected, signalled] = [[] as string[], [] as string[]];
  const description = JSON.stringify({ sections: {}, dumpers: [], missing: [] });
  const backend = {
    start: ({ member }: MemberTask) => ({
      ended: Promise.resolve(),
      signal: () => void signalled.push(member),
      ...(member === 'attached' && { release: () => undefined }),
    }),
    inspect: async ({ member }: MemberTask) => {
      inspected.push(member);
      return { runInspector: async () => description };
    },
  } as unknown as Backend;
  const kept = new KeptMembers(backend);
  const events = { ended: vi.fn() } as unknown as MemberEvents;
  const handles = ['own', 'attached'].map((member) => backend.start({ member, log: 'none' } as MemberTask, events));

  kept.keep();
  for (const handle of handles) handle.release ? handle.release() : handle.signal('SIGKILL');
  const cluster = kept.cluster(
    async () => ({}),
    async () => undefined,
  );
  await cluster.diagnose(['own', 'attached'], true);
  await cluster.end();
  expect({ inspected, signalled }).toEqual({ inspected: ['own'], signalled: ['own'] });
});
