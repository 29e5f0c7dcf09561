/**
 * `npm run -s tool -- network [--cluster NAME] [--image IMAGE] [CASE...]` measures round trips and uplinks from inside
 * members. A case is `40ms`, `50mbit` or `40ms,50mbit`. Kubernetes needs an image with sh, sleep, ping and iperf3.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startTestEngine } from '../harness/clusters/docker/engine.testkit.ts';
import { networkState } from '../harness/clusters/netns/requirements.testkit.ts';
import { probeNetwork } from '../harness/test/network/network-probe.testkit.ts';

const CASES = ['2ms', '20ms', '300ms', '1mbit', '10mbit', '100mbit', '500mbit', '40ms,50mbit'];
const TOLERANCE = 0.05;

const { values, positionals } = parseArgs({
  options: { cluster: { type: 'string', default: 'netns' }, image: { type: 'string' } },
  allowPositionals: true,
});

function report(what: string, asked: number, measured: number, minTolerance = 0): void {
  const isMet = Math.abs(measured - asked) <= Math.max(minTolerance, TOLERANCE * asked);
  const error = (100 * (measured / asked - 1)).toFixed(1);
  console.log(
    `${what.padEnd(44)} ${measured.toFixed(2).padStart(7)} ${error.padStart(6)} %  ${isMet ? 'ok' : 'MISSED'}`,
  );
  if (!isMet) process.exitCode = 1;
}

/** Neighbour entries and the count of tracked connections change by themselves. */
async function hostSettings(): Promise<string> {
  const state = await networkState([], 'ip rule; sysctl net 2> /dev/null | grep -v conntrack_count');
  return state.replace(/^ip neigh$.*^ip netns$/ms, '');
}

const directory = mkdtempSync(join(tmpdir(), 'hearsay-network-'));
const engine = values.cluster === 'docker' ? await startTestEngine() : undefined;
try {
  const before = await hostSettings();
  for (const [index, name] of (positionals.length > 0 ? positionals : CASES).entries()) {
    const [ms, mbit] = [/([\d.]+)ms/, /([\d.]+)mbit/].map((pattern) => Number(pattern.exec(name)?.[1]) || undefined);
    const options = {
      ...values,
      'docker-host': engine?.host,
      members: mbit ? '5' : '2',
      rtt: ms && `${ms}ms`,
      uplink: mbit && `${mbit}mbit`,
    };
    const flags = Object.entries(options).flatMap(([flag, value]) => (value ? [`--${flag}`, value] : []));
    const { roundTripsMs, aloneMbit, sharedMbit } = await probeNetwork(join(directory, `${index}`), { flags, mbit });
    if (ms) report(`${name}: median round trip, ms`, ms, roundTripsMs[roundTripsMs.length >> 1] ?? Number.NaN, 1);
    if (mbit) report(`${name}: to one peer, Mbit/s`, mbit, aloneMbit);
    if (mbit) report(`${name}: to four peers, Mbit/s`, mbit, sharedMbit);
  }
  const isUnchanged = (await hostSettings()) === before;
  console.log(
    `the host's network settings ${isUnchanged ? 'are unchanged' : 'HAVE CHANGED'}; the runs are in ${directory}`,
  );
  if (!isUnchanged) process.exitCode = 1;
} finally {
  await engine?.stop();
}
