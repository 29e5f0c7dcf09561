/** Measures a run's network from inside its members, with ping and iperf3, through an ordinary adapter. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestController } from '../../clusters/common/controller.testkit.ts';
import { librariesOf } from '../../clusters/docker/image/image-files.ts';

const PROGRAMS = ['/usr/bin/ping', '/usr/bin/iperf3', '/usr/bin/sleep'];
const SEND_SECONDS = 8;
/** The seconds of a transfer that are measured: after slow start, and while every connection still sends. */
const STEADY = [2, 7] as const;
/** A full TCP segment with timestamps carries 1448 bytes in a frame of 1514. */
const FRAME_PER_PAYLOAD = 1514 / 1448;

export interface NetworkProbe {
  readonly flags: readonly string[];
  /** The rate that is expected. Without it, only round trips are measured. */
  readonly mbit?: number | undefined;
  readonly prefix?: readonly string[];
}

interface IperfReport {
  readonly intervals: readonly { readonly sum: { readonly bytes: number; readonly seconds: number } }[];
}

function frameMbitOf(report: string): number {
  const steady = (JSON.parse(report) as IperfReport).intervals.slice(...STEADY);
  const total = (key: 'bytes' | 'seconds'): number => steady.reduce((sum, interval) => sum + interval.sum[key], 0);
  return steady.length === 0 ? 0 : (total('bytes') * 8 * FRAME_PER_PAYLOAD) / total('seconds') / 1e6;
}

/** Runs `nemesis` in a new directory, and returns what n1 and its receivers measured. Rates are of Ethernet frames. */
export async function probeNetwork(directory: string, { flags, mbit, prefix }: NetworkProbe) {
  const options = {
    script: readFileSync(new URL('probe-member.sh', import.meta.url), 'utf8'),
    files: flags.includes('--image') ? [] : [...PROGRAMS, ...(await librariesOf(PROGRAMS, []))],
    seconds: mbit === undefined ? 0 : SEND_SECONDS,
    // iperf3 counts whole blocks, so one must be a small part of what a receiver gets in a second.
    blockBytes: Math.min(131_072, Math.ceil(1448 * (mbit ?? 1))),
  };
  const adapter = join(directory, 'adapter.mjs');
  mkdirSync(directory, { recursive: true });
  copyFileSync(new URL('probe-adapter.mjs', import.meta.url), join(directory, 'probe-adapter.mjs'));
  const source = `import { probeAdapter } from './probe-adapter.mjs';\nexport default probeAdapter(${JSON.stringify(options)});\n`;
  writeFileSync(adapter, source);
  const time = flags.includes('--time') ? [] : ['--time', `${9 + 2.5 * options.seconds}s`];
  const controller = new TestController(join(directory, 'run'), ['--system', adapter, ...time, ...flags], { prefix });
  const { code } = await controller.end();
  if (code === null || code > 2) throw new Error(controller.stderr);

  const logs = join(controller.run, 'members');
  const results = (key: string): string[] =>
    readdirSync(logs)
      .flatMap((file) => readFileSync(join(logs, file), 'utf8').split('\n'))
      .flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length) : []));
  const roundTripsMs = (key: string): number[] =>
    [
      ...results(key)
        .join()
        .matchAll(/time=([\d.]+) ms/g),
    ].map(([, ms]) => Number(ms));
  const mbitOf = (key: string): number => results(key).reduce((sum, report) => sum + frameMbitOf(report), 0);
  return {
    run: controller.run,
    /** The first reply from each peer, for every process of n1. */
    firstMs: roundTripsMs('first'),
    roundTripsMs: roundTripsMs('ping').sort((a, b) => a - b),
    aloneMbit: mbitOf('alone'),
    sharedMbit: mbitOf('shared'),
  };
}
