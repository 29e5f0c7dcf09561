/** Samples what each member's processes use. */
import type { MemberSupervisor } from './member-supervisor.ts';
import type { RunState } from './run-state.ts';

const SAMPLE_EVERY_NS = 1e9;

export function sampleUsage(run: RunState, members: Pick<MemberSupervisor, 'names' | 'startedBoot'>): void {
  const { deployment, events } = run.setup;
  const sample = (): void => {
    for (const member of members.names) {
      const current = members.startedBoot(member);
      if (current === undefined) continue;
      const { life, number: boot } = current;
      void deployment.usageOf?.(member).then((usage) => {
        if (usage !== undefined && !run.isShuttingDown)
          run.guarded(() => events.usage?.({ type: 'usage', time: run.clock.now(), member, life, boot, ...usage }));
      });
    }
    run.clock.at(run.clock.now() + SAMPLE_EVERY_NS, sample);
  };
  if (deployment.usageOf !== undefined) sample();
}
