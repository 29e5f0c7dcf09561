/** One round of polls that compares the members' views and data, and its `comparison` lines. */
import { hasData } from '../../../domain/facts/recovery/guarantees.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ComparedKeys, ComparisonLine } from '../../../domain/model/history.ts';
import { parseComparisonDigest } from '../../../domain/model/recorded/comparison-digest.ts';
import { names } from '../../../util/format.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { RunState } from '../run-state.ts';
import type { ViewPoller } from '../view-poller.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import type { Missing } from './deadline.ts';

export interface Compared {
  readonly channel: string;
  /** Undefined if the members agreed. */
  readonly problem: Missing;
  readonly hasEqualData: boolean;
}

interface ComparisonParts {
  readonly run: RunState;
  readonly poller: ViewPoller;
  readonly watch: ClusterWatch;
}

export function* compareMembers(
  { run, poller, watch }: ComparisonParts,
  channels: readonly CheckedChannel[],
  keys: ComparedKeys,
): Coroutine<Compared[]> {
  const [members, down, since] = [watch.expected, watch.whyNotUp(), run.now()];
  if (down !== undefined) return channels.map(({ name }) => ({ channel: name, problem: down, hasEqualData: false }));
  if (channels.length === 0 || members.length === 0) return [];
  const digests = new Map(channels.map(({ name }) => [name, new Map<string, string>()]));
  let stop = (): void => undefined;
  yield (resume) => {
    stop = poller.compare(members, keys, ({ channel, member, digest }) => {
      digests.get(channel)?.set(member, digest);
      if ([...digests.values()].every(({ size }) => size === members.length)) run.after(0, resume);
    });
    run.after(run.plan.operationTimeoutMs, resume);
  };
  stop();
  const membership = run.quiescence.context.channels.find(({ role }) => role === 'membership');
  return channels.map((channel) => {
    const { name, role } = channel;
    const responses = digests.get(name) ?? new Map<string, string>();
    const silent = members.filter((member) => !responses.has(member));
    if (silent.length > 0) return { channel: name, problem: `${names(silent)} did not respond`, hasEqualData: false };
    const parsed = members.map((member) => ({ member, ...parseComparisonDigest(responses.get(member) ?? '') }));
    const other = parsed.find(({ view }) => view !== parsed[0]?.view)?.member;
    const outlier = parsed.find(({ hasDifferences }) => hasDifferences)?.member;
    // A protocol has one digest for all of its state.
    const part: ComparisonLine['differs'][number] =
      !channel.isSystem && hasData(run.quiescence.context, channel) ? 'data' : 'views';
    const differs = [...(other ? [part] : []), ...(outlier ? ['data' as const] : [])];
    const isUnread = parsed.every((response) => response.isUnread) || undefined;
    run.record({ type: 'comparison', time: run.now(), since, channel: name, ...keys, differs, isUnread });
    const what = channels.length > 1 ? name : `their ${role === 'membership' ? part : 'data'}`;
    const problem =
      (name === membership?.name ? watch.whyViewsAreWrong() : undefined) ??
      (other && `${members[0]} and ${other} differed in ${what}`) ??
      (outlier && `${outlier} returned other data than another member`);
    return { channel: name, problem, hasEqualData: !differs.includes('data') };
  });
}
