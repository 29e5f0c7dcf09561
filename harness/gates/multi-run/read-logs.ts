/** Reads the members' logs of a stored run. */
import { createReadStream, statSync } from 'node:fs';
import { join } from 'node:path';
import { MemberLogs } from '../../../domain/facts/logs/member-logs.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { nonMemberNamesOf } from '../../../domain/model/plans/non-members.ts';
import type { RunLogs } from '../../../domain/model/recorded/run-logs.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { attempt } from '../../../util/attempt.ts';
import { readTimedLogs } from '../../host/log-times.ts';

/** Concurrent runs share the event loop, and get it back after each chunk. */
const CHUNK_BYTES = 16_384;

/** Resolves to undefined if the logs are gone. Those of dependencies are left out, since they are not the build's. */
export async function readLogs(
  directory: string,
  plan: Pick<Plan, 'members' | 'faults'>,
  { cluster, recoveries = [] }: Partial<Pick<RunVerdict, 'cluster' | 'recoveries'>> = {},
): Promise<RunLogs | undefined> {
  const pathOf = (member: string): string => join(directory, 'members', `${member}.log`);
  const members = [...plan.members.map(({ name }) => name), ...nonMemberNamesOf(plan)].filter((member) =>
    attempt(() => statSync(pathOf(member)).isFile()),
  );
  // A simulated member gets its file with its first line.
  if (members.length === 0 && cluster !== 'sim') return undefined;
  const logs = new MemberLogs();
  const timed = readTimedLogs(directory).logs;
  for (const member of members) {
    let start = 0;
    const readUntil = async (end: number, recovery?: number): Promise<void> => {
      if (end <= start) return;
      const options = { encoding: 'utf8', highWaterMark: CHUNK_BYTES, start, end: end - 1 } as const;
      for await (const chunk of createReadStream(pathOf(member), options)) logs.write(member, chunk, recovery);
      start = end;
    };
    const log = timed.find((each) => each.member === member);
    for (const [index, { atMs, checkedAtMs }] of recoveries.entries()) {
      if (log === undefined || checkedAtMs === undefined) break;
      // What a fault causes may be logged until the next one begins.
      await readUntil(log.offsetAt(atMs));
      await readUntil(log.offsetAt(recoveries[index + 1]?.atMs ?? checkedAtMs), index);
    }
    await readUntil(Infinity);
  }
  return logs.snapshot();
}
