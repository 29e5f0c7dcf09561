/**
 * Runs service.mjs as a user would, and checks its multicast against captures and the members' own logs. It loads little,
 * because the lab uses it too.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { expectBinomial } from '../lab/effects.testkit.ts';
import { sum } from '../lab/member-logs.testkit.ts';

/** What members see this close to the start or the end of a fault is not checked. */
const TRANSITION_MS = 400;
const [PCAP_HEADER_BYTES, RECORD_HEADER_BYTES, ETHERNET_HEADER_BYTES] = [24, 16, 14];

/** One heartbeat. Times are of the wall clock, in ms. */
interface Heartbeat {
  readonly from: string;
  readonly sentMs: number;
  readonly seenMs: number;
}

type Interval = readonly [fromMs: number, untilMs: number];

export const isWithin = ({ sentMs }: Heartbeat, [from, until]: Interval): boolean => sentMs >= from && sentMs < until;

/** Runs its arguments on a host whose default route leads to an idle interface. Fails if that sends anything. */
export const ON_WATCHED_HOST = [
  ...['unshare', '--net', 'sh', '-c'],
  `PATH=$PATH:/usr/sbin:/sbin
  ip link set lo up
  ip link add uplink type veth peer name router
  for device in uplink router; do ip link set $device addrgenmode none up; done
  ip addr add 198.19.250.2/24 dev uplink
  ip route add default via 198.19.250.1
  "$@" || exit
  awk '/uplink/ { if ($10 > 0) { print "the host sent " $11 " packets"; exit 99 } }' /proc/net/dev`,
  'sh',
];

/** Fails unless the run is valid. `prefix` is a command that runs hearsay in another account or namespace. */
export async function observeMesh(flags: string, prefix: readonly string[] = []) {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-mesh-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  chmodSync(directory, 0o777);
  for (const file of ['adapter.mjs', 'service.mjs'])
    copyFileSync(new URL(file, import.meta.url), join(directory, file));
  const args = `nemesis --system ./adapter.mjs --seed 1 --out run --capture --set mesh.logsArrivals=true ${flags}`;
  const command = [...prefix, process.execPath, ...WITHOUT_CHARTS, programPath('cli.js'), ...args.split(' ')];
  const child = spawn('env', [`HOME=${directory}`, `TMPDIR=${directory}`, ...command], { cwd: directory });
  onTestFinished(() => void child.kill());
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  expect(code, stderr + stdout).toBe(0);
  return new MeshRun(join(directory, 'run'));
}

export class MeshRun {
  readonly plan: Plan;
  readonly verdict: RunVerdict;
  readonly members: readonly string[];
  readonly #history: readonly HistoryLine[];
  readonly #read: (file: string) => string;
  readonly #originMs: number;

  constructor(out: string) {
    this.#read = (file) => readFileSync(join(out, file), 'utf8');
    const linesOf = (file: string) =>
      this.#read(file)
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
    this.plan = JSON.parse(this.#read('plan.json'));
    this.verdict = JSON.parse(this.#read('verdict.json'));
    this.members = this.plan.members.map(({ name }) => name);
    this.#history = linesOf('history.jsonl');
    this.#originMs = Date.parse(linesOf('members/times.jsonl').find(({ startedAt }) => startedAt).startedAt);
  }

  /** The heartbeats on a member's device, in both directions. `bytes` is the payload of the whole datagram. */
  captured(member: string): (Heartbeat & { readonly bytes: number })[] {
    const file = readFileSync(join(this.#read('capture.txt').split('\n')[0] ?? '', `${member}.pcap`));
    const found = [];
    for (let at = PCAP_HEADER_BYTES; at < file.length; at += RECORD_HEADER_BYTES + file.readUInt32LE(at + 8)) {
      const start = at + RECORD_HEADER_BYTES + ETHERNET_HEADER_BYTES;
      const packet = file.subarray(start, at + RECORD_HEADER_BYTES + file.readUInt32LE(at + 8));
      const [, from, sentMs] = /^\{"from":"(\w+)".*"sentMs":(\d+)/.exec(packet.toString('latin1', 28)) ?? [];
      const seenMs = 1000 * file.readUInt32LE(at) + file.readUInt32LE(at + 4) / 1000;
      if (from !== undefined) found.push({ from, sentMs: Number(sentMs), seenMs, bytes: packet.readUInt16BE(24) - 8 });
    }
    return found;
  }

  /** The heartbeats that a member's socket received. */
  logged(member: string): Heartbeat[] {
    const batches = this.#read(`members/${member}.log`).match(/^\[.*\]$/gm) ?? [];
    const arrivals: [string, number, number][] = batches.flatMap((batch) => JSON.parse(batch));
    return arrivals.map(([from, sentMs, seenMs]) => ({ from, sentMs, seenMs }));
  }

  sent(member: string, interval: Interval) {
    return this.captured(member).filter((one) => one.from === member && isWithin(one, interval));
  }

  get load(): Interval {
    const heal = this.#history.find((line) => line.type === 'phase' && line.phase === 'heal') as { time: number };
    return [this.#originMs, this.#originMs + heal.time / 1e6];
  }

  /** The load, to the nearest readings of a member's counters. They are a second apart, which matters in a short run. */
  counted(member: string): Interval {
    const spans = this.#history.flatMap((line) =>
      line.type === 'traffic' && line.member === member
        ? [[this.#originMs + line.since / 1e6, this.#originMs + line.time / 1e6] as const]
        : [],
    );
    const inLoad = spans.filter(([from, until]) => (from + until) / 2 < this.load[1]);
    expect(inLoad.length).toBeGreaterThan(5);
    return [inLoad[0]?.[0] ?? 0, inLoad.at(-1)?.[1] ?? 0];
  }

  /** Returns the planned fault, when it was surely active, when it may have been, and hearsay's counts. */
  fault<Type extends PlannedFault['type']>(type: Type) {
    const fault = this.plan.faults.find((each) => each.type === type) as Extract<PlannedFault, { type: Type }>;
    const timesOf = (event: string): number[] =>
      this.#history.flatMap((line) =>
        (line.type === 'fault' || line.type === 'applied') && line.fault === fault.id && line.event === event
          ? this.#originMs + line.time / 1e6
          : [],
      );
    const [starts, ends] = [timesOf('start'), timesOf('end')];
    const during: Interval = [Math.max(...starts) + TRANSITION_MS, Math.min(...ends) - TRANSITION_MS];
    const around: Interval = [Math.min(...starts) - TRANSITION_MS, Math.max(...ends) + TRANSITION_MS];
    const [seen = 0, affected = 0] = this.#history.find((line) => line.type === 'effects')?.counts[fault.id] ?? [];
    return { ...fault, during, around, seen, affected };
  }
}

type Arrivals = (member: string) => readonly Heartbeat[];

/** Nothing crosses the partition, and each receiver loses its other copies at the planned rate. */
export function expectPartitionAndLoss(run: MeshRun, arrivals: Arrivals): string[] {
  const [partition, loss] = [run.fault('partition'), run.fault('loss')];
  const isCut = (from: string, to: string) =>
    partition.cuts.some((cut) => cut.from.includes(from) && cut.to.includes(to));
  let cut = 0;
  const lines = run.members.map((to) => {
    let [sent, arrived] = [0, 0];
    for (const from of run.members.filter((name) => name !== to)) {
      const heard = arrivals(to).filter((one) => one.from === from);
      const counts = (one: Heartbeat) =>
        isWithin(one, loss.during) && !(isCut(from, to) && isWithin(one, partition.around));
      sent += run.sent(from, loss.during).filter(counts).length;
      arrived += heard.filter(counts).length;
      if (!isCut(from, to)) continue;
      cut += run.sent(from, partition.during).length;
      expect(
        heard.filter((one) => isWithin(one, partition.during)),
        `${from} to ${to}`,
      ).toEqual([]);
    }
    return expectBinomial(`loss at ${to}`, sent - arrived, sent, loss.probability);
  });
  expect(cut).toBeGreaterThan(1000);
  expect(partition.affected).toBeGreaterThanOrEqual(cut);
  return [
    `partition: 0 of ${cut} copies crossed`,
    ...lines,
    expectBinomial('loss by hearsay', loss.affected, loss.seen, loss.probability),
  ];
}

/** A datagram counts once for its sender, and once for each member that receives it. */
export function expectBandwidthOfCapture(run: MeshRun): string[] {
  const [{ members, verdict }, { bytes = 0 } = {}] = [run, run.captured('n1')[0]];
  const spans = members.map((member) => [member, run.counted(member)] as const);
  const perSecond = (datagrams: (member: string) => readonly Heartbeat[]): number =>
    (1000 * bytes * spans.flatMap(([member, span]) => datagrams(member).filter((one) => isWithin(one, span))).length) /
    sum(spans.map(([, [from, until]]) => until - from));
  const expected = {
    bytes_per_member_second: perSecond((member) => run.sent(member, [0, Infinity])),
    received_bytes_per_member_second: perSecond((member) => run.logged(member)),
  };
  return Object.entries(expected).map(([metric, observed]) => {
    const text = `${metric}: ${Math.round(Number(verdict.metrics[metric]))} by hearsay, ${Math.round(observed)} observed`;
    expect(Math.abs(Number(verdict.metrics[metric]) / observed - 1), text).toBeLessThan(0.05);
    return text;
  });
}

/** The faster half of each link's heartbeats must have its delay. A busy host delays the others further. */
export function expectDelays(run: MeshRun, interval: Interval, delayMs: (from: string, to: string) => number): void {
  for (const to of run.members) {
    const heard = run.logged(to).filter((one) => isWithin(one, interval));
    const bySender = Map.groupBy(heard, ({ from }) => from);
    expect(bySender.size).toBe(run.members.length - 1);
    for (const [from, all] of bySender) {
      const delays = all.map(({ sentMs, seenMs }) => seenMs - sentMs).sort((a, b) => a - b);
      expect(delays[0], `${from} to ${to}`).toBeGreaterThan(delayMs(from, to) - 5);
      expect(delays[delays.length >> 2], `${from} to ${to}`).toBeLessThan(delayMs(from, to) + 100);
    }
  }
}

/** Two clusters use the same group and port at once, and tell their heartbeats apart by size. */
export async function expectIsolatedClusters(flags: string, prefix: readonly string[], arrivals?: 'logged') {
  const sizes = [200, 300];
  const runs = await Promise.all(sizes.map((size) => observeMesh(`${flags} --set mesh.padding=${size}`, prefix)));
  expect(Math.max(...runs.map(({ load }) => load[0]))).toBeLessThan(Math.min(...runs.map(({ load }) => load[1])));
  return runs.flatMap((run, index) => {
    for (const member of run.members)
      expect(new Set(run.captured(member).map(({ bytes }) => bytes))).toEqual(new Set([sizes[index]]));
    const heard = (member: string) => (arrivals ? run.logged(member) : run.captured(member));
    return [...expectPartitionAndLoss(run, heard), ...expectBandwidthOfCapture(run)];
  });
}
