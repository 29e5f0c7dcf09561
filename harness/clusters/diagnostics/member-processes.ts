/** What /proc says about a member's processes, as seen from its network namespace. */
import { closeSync, openSync, readdirSync, readlinkSync, readSync, statSync } from 'node:fs';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { readProcessStat, readStatFields, readText } from '../../host/process-stat.ts';

export interface MemberProcess {
  readonly pid: number;
  readonly parent: number | undefined;
  readonly name: string;
  readonly runtime: 'go' | 'jvm' | 'node' | 'python' | undefined;
  /** Whether it has a handler for the signal, which would otherwise just end it. */
  catches(signal: NodeJS.Signals): boolean;
}

const MS_PER_TICK = 10;
const MAX_THREAD_ROWS = 30;
const STATES: Readonly<Record<string, string>> = {
  R: 'running',
  S: 'sleeping',
  D: 'in I/O',
  T: 'stopped',
  Z: 'exited',
};

const idsIn = (directory: string): number[] =>
  (attempt(() => readdirSync(directory)) ?? []).map(Number).filter(Number.isInteger);
const namespaceOf = (pid: number | 'self', kind: string) => attempt(() => readlinkSync(`/proc/${pid}/ns/${kind}`));

/** Nothing but the member has this network namespace together with a host name of its own. Oldest first. */
export function memberProcesses(): MemberProcess[] {
  const [network, host] = [namespaceOf('self', 'net'), namespaceOf('self', 'uts')];
  return idsIn('/proc')
    .filter((pid) => network && namespaceOf(pid, 'net') === network && (namespaceOf(pid, 'uts') ?? host) !== host)
    .sort((a, b) => Number(readProcessStat(a)?.startTime) - Number(readProcessStat(b)?.startTime))
    .map((pid) => {
      const caught = BigInt(`0x${/^SigCgt:\s*(\w+)/m.exec(readText(`/proc/${pid}/status`) ?? '')?.[1] ?? 0}`);
      return {
        pid,
        parent: readProcessStat(pid)?.parent,
        name: readText(`/proc/${pid}/comm`)?.trim() ?? '',
        runtime: attempt(() => runtimeOf(pid)),
        catches: (signal) => ((caught >> BigInt(constants.signals[signal] - 1)) & 1n) === 1n,
      };
    });
}

function runtimeOf(pid: number): MemberProcess['runtime'] {
  const [program, maps = ''] = [basename(readlinkSync(`/proc/${pid}/exe`)), readText(`/proc/${pid}/maps`)];
  if (maps.includes('/libjvm.so')) return 'jvm';
  if (/^node(js)?\b/.test(program)) return 'node';
  if (program.startsWith('python') || maps.includes('/libpython3')) return 'python';
  return sectionNames(`/proc/${pid}/exe`).includes('.go.buildinfo') ? 'go' : undefined;
}

/** Returns the table of section names of a 64-bit, little-endian ELF file. */
function sectionNames(path: string): string {
  const file = openSync(path, 'r');
  const read = (position: number, length: number): Buffer => {
    const buffer = Buffer.alloc(Math.min(length, statSync(path).size, 1 << 16));
    readSync(file, buffer, 0, buffer.length, position);
    return buffer;
  };
  try {
    const header = read(0, 64);
    const section = read(Number(header.readBigUInt64LE(40)) + header.readUInt16LE(58) * header.readUInt16LE(62), 64);
    return read(Number(section.readBigUInt64LE(24)), Number(section.readBigUInt64LE(32))).toString('latin1');
  } finally {
    closeSync(file);
  }
}

/** Returns the CPU time of each thread, in clock ticks. */
export function ticksOf({ pid }: MemberProcess): Map<number, number> {
  const tasks = `/proc/${pid}/task`;
  return new Map(
    idsIn(tasks).map((id) => {
      const fields = readStatFields(id, tasks) ?? [];
      return [id, Number(fields[11] ?? 0) + Number(fields[12] ?? 0)];
    }),
  );
}

/** Describes the threads, busiest first, and similar ones once. `cpu` is the share of a core that they used together. */
export function threadTable(process: MemberProcess, before: ReadonlyMap<number, number> | undefined, sinceMs: number) {
  const tasks = `/proc/${process.pid}/task`;
  const rows = new Map<string, { count: number; cpu: number }>();
  for (const [id, ticks] of ticksOf(process)) {
    const [state = ''] = readStatFields(id, tasks) ?? [];
    const waitsIn = readText(`${tasks}/${id}/wchan`)?.replace(/^0$/, '');
    const name = readText(`${tasks}/${id}/comm`)?.trim();
    const key = `${name}: ${STATES[state] ?? state}${waitsIn ? ` in ${waitsIn}` : ''}`;
    const { count = 0, cpu = 0 } = rows.get(key) ?? {};
    rows.set(key, { count: count + 1, cpu: cpu + ((ticks - (before?.get(id) ?? ticks)) * MS_PER_TICK) / sinceMs });
  }
  const lines = [...rows]
    .sort(([, a], [, b]) => b.cpu - a.cpu)
    .map(([key, { count, cpu }]) => `${String(Math.round(100 * cpu)).padStart(4)}% CPU  ${count} × ${key}`);
  const cpu = [...rows.values()].reduce((sum, row) => sum + row.cpu, 0);
  return { table: lines.slice(0, MAX_THREAD_ROWS).join('\n'), cpu };
}
