/** Compares the bandwidth metrics of real systems with what tcpdump sees on each member's interface. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'vitest';
import { netnsSkipReason } from '../../../clusters/netns/requirements.testkit.ts';
import { addressOf, DEVICE, HUB } from '../../../clusters/netns/star-topology.ts';
import type { TrafficLine } from '../../../model/history.ts';
import { readMetric } from '../../../model/measurements.ts';
import { SystemTestRunner, whySystemCannotRun } from './system-runs.testkit.ts';

const ETHERNET_HEADER = 14;
const MTU = 1500;
const TOLERANCE = 0.05;

interface Packet {
  /** Unix time in seconds. */
  readonly at: number;
  readonly isSent: boolean;
  readonly ports: readonly number[];
  readonly wire: number;
  readonly payload: number;
}

/** Returns a `--binary` that starts tcpdump first if it runs as a member. The end of the run kills all processes in its namespace. */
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
  const pattern = /^([\d.]+) .* length (\d+): ([\d.]+)\.(\d+) > [\d.]+\.(\d+): (?:tcp|UDP, length) (\d+)$/gm;
  return [...readFileSync(join(directory, address), 'utf8').matchAll(pattern)].map(
    ([, at, frame, source, sourcePort, port, payload]) => ({
      at: Number(at),
      isSent: source === address,
      ports: [Number(sourcePort), Number(port)],
      wire: Number(frame) - ETHERNET_HEADER,
      payload: Number(payload),
    }),
  );
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

type Capture = ReadonlyMap<string, readonly Packet[]>;

/** Returns the member's packets in a line's interval, if the run began at the Unix time `origin`. */
function packetsOf({ member, since, time }: TrafficLine, capture: Capture, origin: number): Packet[] {
  return (capture.get(member) ?? []).filter(({ at }) => at >= origin + since / 1e9 && at < origin + time / 1e9);
}

/** A history does not have the Unix time of its time 0, so this takes the one at which the counts of sent packets fit best. */
function findOrigin(lines: readonly TrafficLine[], capture: Capture): number {
  const times = [...capture.values()].flat().map(({ at }) => at);
  let best = { origin: 0, error: Number.POSITIVE_INFINITY };
  for (let origin = Math.min(...times) - 1, last = Math.max(...times); origin < last; origin += 0.01) {
    const errors = lines.map((line) => {
      const captured = packetsOf(line, capture, origin).filter(({ isSent }) => isSent).length;
      return Math.abs(captured - sum(Object.values(line.sent).map(([packets]) => packets)));
    });
    if (sum(errors) < best.error) best = { origin, error: sum(errors) };
  }
  return best.origin;
}

const cannotCapture =
  (await whySystemCannotRun('tcpdump', 'apt-get install tcpdump')) ?? (await netnsSkipReason('root'));

for (const [system, program, gossipPort] of [
  ['redis', 'redis-server', 16_379],
  ['serf', 'serf', 7946],
] as const) {
  const skipReason = cannotCapture ?? (await whySystemCannotRun(program, `apt-get install ${program}`));

  describe.skipIf(skipReason !== undefined).concurrent(`six idle ${system} members`, () => {
    it('have the mean bandwidth of a capture of their gossip port, within 5%', async ({ expect, onTestFinished }) => {
      const runs = await SystemTestRunner.create();
      onTestFinished(() => runs.end());
      const binary = join(runs.root, program);
      writeFileSync(binary, wrapperOf(program, runs.root), { mode: 0o755 });
      const flags = ['--system', system, '--binary', binary, '--workload', 'membership', '--members', '6'];
      const { verdict, lines } = await runs.run(...flags, '--time', '12s');

      const capture: Capture = new Map(
        Array.from({ length: 6 }, (_, index) => [`n${index + 1}`, readPackets(runs.root, addressOf(index))]),
      );
      const healedAt =
        lines.flatMap((line) => (line.type === 'phase' && line.phase === 'heal' ? line.time : []))[0] ?? 0;
      const load = lines.flatMap((line) =>
        line.type === 'traffic' && (line.since + line.time) / 2 < healedAt ? [line] : [],
      );
      const seconds = sum(load.map(({ since, time }) => (time - since) / 1e9));
      const origin = findOrigin(load, capture);
      const gossip = load
        .flatMap((line) => packetsOf(line, capture, origin))
        .filter(({ ports }) => ports.includes(gossipPort));

      expect(gossip.length).toBeGreaterThan(100);
      // A Redis ping is longer, so it shows whether segmentation offload is off.
      expect(Math.max(...gossip.map(({ wire }) => wire))).toBeLessThanOrEqual(MTU);
      for (const [key, isSent, size] of [
        ['wire_bytes_per_member_second', true, 'wire'],
        ['received_wire_bytes_per_member_second', false, 'wire'],
        ['bytes_per_member_second', true, 'payload'],
        ['received_bytes_per_member_second', false, 'payload'],
      ] as const) {
        const captured =
          sum(gossip.filter((packet) => packet.isSent === isSent).map((packet) => packet[size])) / seconds;
        const { low = Number.NaN, high = Number.NaN } = readMetric(verdict, key) ?? {};
        expect(low / captured, key).toBeGreaterThan(1 - TOLERANCE);
        expect(high / captured, key).toBeLessThan(1 + TOLERANCE);
      }
    });
  });
}
