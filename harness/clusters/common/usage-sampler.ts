/** Samples what each running member uses, from time zero on. */
import { secondsBetweenLines } from '../../../domain/model/history.ts';
import type { MemberSupervisor } from './member-supervisor.ts';
import type { RunState } from './run-state.ts';

/** Members are read one after another, so that a large cluster does not hold up the controller. */
const STAGGER_NS = 1e6;

export function sampleUsage(run: RunState, members: MemberSupervisor): void {
  const { clock } = run;
  const { events } = run.setup;
  const periodNs = 1e9 * secondsBetweenLines(members.names.length);
  const sample = async (member: string): Promise<void> => {
    const boot = members.startedBoot(member);
    const reading = boot && (await members.readUsage(boot).catch(() => undefined));
    // From the end of a reading, so that none overlap or follow each other closely after a stall.
    clock.at(clock.now() + periodNs, () => void sample(member));
    if (boot === undefined || reading === undefined || run.isShuttingDown) return;
    // A killed member may have lost some of its processes. One that was asked to terminate may run on for long.
    if (members.startedBoot(member) !== boot || (boot.exitReason ?? 'terminated') !== 'terminated') return;
    const { agoMs = 0, ...usage } = reading;
    const time = Math.round(clock.now() - agoMs * 1e6);
    run.guarded(() => events.usage?.({ type: 'usage', time, member, life: boot.life, boot: boot.number, ...usage }));
  };
  // As timers, these follow the starts at time zero.
  for (const [index, member] of members.names.entries()) clock.at(index * STAGGER_NS, () => void sample(member));
}
