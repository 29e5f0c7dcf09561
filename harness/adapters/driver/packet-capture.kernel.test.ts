/** Compares the bandwidth metrics of real systems with what tcpdump sees on each member's interface. */
// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, it } from 'vitest';
import type { TrafficLine } from '../../../domain/model/history.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { netnsSkipReason, whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { addressOf, DEVICE, HUB } from '../../clusters/netns/star-topology.ts';
import { fixture } from '../../test/adoption/adoption.testkit.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const ETHERNET_HEADER = 14;
const MTU = 1500;
const TOLERANCE = 0.05;

interface Packet {
  /** Unix time in seconds. */
  readonly at: number;
  readonly isSent: boolean;
  readonly wire: number;
  readonly payload: number;
}

/**
 * Returns a `--binary` that starts tcpdump first if it runs as a member. The end of the run kills all processes in its
 * namespace.
 */
const wrapperOf = (program: string, directory: string): string => `#!/bin/sh
PATH=$PATH:/usr/sbin:/sbin
address=$(ip -4 -o addr show ${DEVICE} 2> /dev/null | grep -o '198\\.18\\.[0-9.]*')
if [ -n "$address" ]; then
  file="${directory}/$address"
  tcpdump -i ${DEVICE} -Z root -s 128 --immediate-mode -enql -tt '(tcp or udp) and not host ${HUB}' > "$file" 2> "$file.log" &
  until grep -qs listening "$file.log"; do kill -0 $! || exit; sleep 0.05; done
fi
exec ${program} "$@"
`;

function readPackets(directory: string, address: string): Packet[] {
  // The first fragment of a datagram states its whole payload, and the others have no ports.
  const pattern =
    /^([\d.]+) .* length (\d+): (\d+(?:\.\d+){3})[\d.]* > [\d.]+: (?:(?:tcp|UDP,(?: bad)? length) (\d+)|ip-proto-17|udp)/gm;
  return [...readFileSync(join(directory, address), 'utf8').matchAll(pattern)].map(
    ([, at, frame, source, payload = 0]) => ({
      at: Number(at),
      isSent: source === address,
      wire: Number(frame) - ETHERNET_HEADER,
      payload: Number(payload),
    }),
  );
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

type Capture = ReadonlyMap<string, readonly Packet[]>;

/** Returns the member's packets in a line's interval, if the run began at the Unix time `origin`. */
function packetsOf({ member, since, time }: TrafficLine, capture: Capture, origin: number): Packet[] {
  const packets = capture.get(member) ?? [];
  const indexAt = (ns: number): number => {
    let [low, high] = [0, packets.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((packets[middle]?.at ?? 0) < origin + ns / 1e9) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return packets.slice(indexAt(since), indexAt(time));
}

/**
 * A history does not have the Unix time of its time 0, so this takes the one at which the counts of sent bytes fit
 * best.
 */
function findOrigin(lines: readonly TrafficLine[], capture: Capture): number {
  const sent = new Map([...capture].map(([member, packets]) => [member, packets.filter(({ isSent }) => isSent)]));
  const times = [...sent.values()]
    .flat()
    .map(({ at }) => at)
    .sort((a, b) => a - b);
  let best = { origin: 0, error: Number.POSITIVE_INFINITY };
  for (let origin = (times[0] ?? 0) - 1; origin < (times.at(-1) ?? 0); origin += 0.01) {
    const errors = lines.map((line) => {
      const captured = sum(packetsOf(line, sent, origin).map(({ payload }) => payload));
      return Math.abs(captured - sum(Object.values(line.sent).map(([, bytes]) => bytes)));
    });
    if (sum(errors) < best.error) best = { origin, error: sum(errors) };
  }
  return best.origin;
}

const cannotCapture =
  (await whySystemCannotRun('tcpdump', 'apt-get install tcpdump')) ?? (await netnsSkipReason('root'));

const DEFAULT_AND_FAULTS = ['', '--partition --loss 0.1'];
const ETCD = fileURLToPath(new URL('../../../examples/systems/etcd.mjs', import.meta.url));

for (const [name, system, program, debianPackage, members, cases] of [
  [
    'a periodic gossiper',
    fixture('adapter.mjs'),
    'node',
    'nodejs',
    3,
    DEFAULT_AND_FAULTS.map((flags) => `--workload register ${flags}`),
  ],
  ['Redis', 'redis', 'redis-server', 'redis-server', 6, DEFAULT_AND_FAULTS],
  ['etcd', ETCD, 'etcd', 'etcd-server', 3, DEFAULT_AND_FAULTS],
  ['Serf', 'serf', 'serf', 'serf', 6, ['--workload membership']],
] as const) {
  const skipReason = cannotCapture ?? (await whySystemCannotRun(program, `apt-get install ${debianPackage}`));

  describe.skipIf(skipReason !== undefined).concurrent(name, () => {
    it.for(cases)(
      'has the mean bandwidth of a capture, within 5 percent, with the flags "%s"',
      async (options, { expect, onTestFinished, annotate }) => {
        const runs = await SystemTestRunner.create();
        onTestFinished(() => runs.end());
        const binary = join(runs.root, program);
        writeFileSync(binary, wrapperOf(program, runs.root), { mode: 0o755 });
        const flags = [
          '--system',
          system,
          '--binary',
          binary,
          '--members',
          `${members}`,
          ...options.split(' ').filter(Boolean),
        ];
        // On a busy host, a reading of the counters may be stamped 0.4 s late, which is 2% of this time.
        const { verdict, lines } = await runs.run(...flags, '--time', '20s');

        const capture: Capture = new Map(
          Array.from({ length: members }, (_, index) => [`n${index + 1}`, readPackets(runs.root, addressOf(index))]),
        );
        const healedAt =
          lines.flatMap((line) => (line.type === 'phase' && line.phase === 'heal' ? line.time : []))[0] ?? 0;
        const hasData = lines.some((line) => line.type === 'invoke' && line.f === 'write');
        const load = lines.flatMap((line) =>
          line.type === 'traffic' && (hasData ? line.time : (line.since + line.time) / 2) < healedAt ? [line] : [],
        );
        const seconds = sum(load.map(({ since, time }) => (time - since) / 1e9));
        const origin = findOrigin(load, capture);
        const packets = load.flatMap((line) => packetsOf(line, capture, origin));

        expect(packets.length).toBeGreaterThan(100);
        // A Redis ping is longer, so it shows whether segmentation offload is off.
        expect(Math.max(...packets.map(({ wire }) => wire))).toBeLessThanOrEqual(MTU);
        for (const [key, isSent, size] of [
          ['wire_bytes_per_member_second', true, 'wire'],
          ['received_wire_bytes_per_member_second', false, 'wire'],
          ['bytes_per_member_second', true, 'payload'],
          ['received_bytes_per_member_second', false, 'payload'],
        ] as const) {
          const captured =
            sum(packets.filter((packet) => packet.isSent === isSent).map((packet) => packet[size])) / seconds;
          const { low = Number.NaN, high = Number.NaN } = readMetric(verdict, key) ?? {};
          await annotate(`${key}: counted ${low.toFixed(0)}, captured ${captured.toFixed(0)}`);
          expect(low / captured, key).toBeGreaterThan(1 - TOLERANCE);
          expect(high / captured, key).toBeLessThan(1 + TOLERANCE);
        }
      },
    );
  });
}
