/** A real system's traffic by pair: against a packet capture, through faults, and in a gate. */
import { randomInt } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execaNode } from 'execa';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import { skipLoudly, startTestEngine, type TestEngine } from '../../clusters/docker/engine.testkit.ts';
import { ensureImage } from '../../clusters/docker/image/image.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { sum } from '../recount/tally.testkit.ts';
import { captureCrossRegion, membersWith } from './capture.testkit.ts';

const ADAPTER = fileURLToPath(new URL('adapter.mjs', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'hearsay-pairs-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function nemesis(settings: Record<string, number>, ...flags: string[]) {
  const out = join(mkdtempSync(join(root, 'test-')), 'run');
  const overrides = Object.entries(settings).map(([key, value]) => `--set=regional.${key}=${value}`);
  const args = ['nemesis', '--system', ADAPTER, '--regions', 'us,eu', '--rtt', '20ms', '--seed', '1', '--out', out];
  const child = execaNode(programPath('cli.js'), [...args, ...overrides, ...flags], {
    nodeOptions: WITHOUT_CHARTS,
    all: true,
    reject: false,
  });
  return { out, child, traffic: () => readHistoryLines(out).filter((line) => line.type === 'traffic') };
}

/** Each member offers 3 Mbit/s to an uplink of 2, in messages of three packets. */
async function expectEqualToCapture(...flags: string[]): Promise<string> {
  const burst = randomInt(1, 1e9);
  const settings = { burst, bytes: 3750, everyMs: 10, localPercent: 40 };
  const { out, child, traffic } = nemesis(settings, '--uplink', '2mbit', '--time', '14s', ...flags);
  for await (const line of child.iterable({ from: 'all' })) {
    if (!line.includes('load is running')) continue;
    const members = membersWith(burst);
    expect(members).toHaveLength(4);
    const stops = await Promise.all(members.map(captureCrossRegion));
    // The counters are installed in the first second, and the members send nothing before the signal.
    await new Promise((resolve) => setTimeout(resolve, 2000));
    for (const { pid } of members) process.kill(pid, 'SIGUSR2');
    await child;
    const captured = sum((await Promise.all(stops.map((stop) => stop()))).flat());
    const { metrics } = JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8')) as RunVerdict;
    const healedAt =
      readHistoryLines(out)
        .filter((each) => each.type === 'phase')
        .find(({ phase }) => phase === 'heal')?.time ?? 0;
    const intervals = traffic().flatMap(({ since, time, sentTo }) =>
      sentTo ? [sentTo.interval ?? ([since, time] as const)] : [],
    );
    const seconds = sum(intervals.map(([since, until]) => (until < healedAt + 0.5e9 ? (until - since) / 1e9 : 0)));
    const measured = Number(metrics.cross_region_wire_bytes_per_member_second) * seconds;
    const figures = `measured ${Math.round(measured)} bytes, captured ${captured}`;
    expect(captured).toBeGreaterThan(1e6);
    expect(Math.abs(measured / captured - 1), figures).toBeLessThan(0.03);
    return figures;
  }
  throw new Error((await child).all);
}

async function expectCountedAtNewAddress(...flags: string[]): Promise<void> {
  const { out, child, traffic } = nemesis({ localPercent: 50 }, '--replace', 'n2', '--time', '14s', ...flags);
  const { all } = await child;
  const ups = readHistoryLines(out)
    .filter((line) => line.type === 'member')
    .filter(({ event }) => event === 'up');
  expect(ups.slice(4), all).toMatchObject([{ member: 'n2' }]);
  const later = traffic().filter(({ member, since }) => member === 'n2' && since > (ups.at(-1)?.time ?? 0));
  const receivers = later.flatMap(({ sentTo }) => Object.keys(sentTo?.members ?? {}));
  expect(new Set(receivers)).toEqual(new Set(['n1', 'n3', 'n4']));
}

describe.skipIf(await netnsSkipReason('root'))('on netns', { timeout: 900_000 }, () => {
  it('traffic between regions is within 3% of a capture', async ({ annotate }) => {
    await annotate(await expectEqualToCapture());
  });

  it('a member is counted at its new address', { tags: ['slow'] }, () => expectCountedAtNewAddress());

  it('a build that stops preferring its own region fails the gate by that alone', { tags: ['slow'] }, async () => {
    const { exitCode, all } = await nemesis({ localPercent: 33 }, '--against', 'regional.localPercent=90').child;
    expect(exitCode, all).toBe(EXIT.slo);
    expect(
      all
        .split('\n')
        .at(-1)
        ?.match(/(cross-region )?bandwidth/g),
      all,
    ).toEqual(['cross-region bandwidth']);
  });

  it('identical builds pass the gate', { tags: ['slow'] }, async () => {
    const { exitCode, all } = await nemesis({}, '--against', 'regional.localPercent=90').child;
    expect(exitCode, all).toBe(EXIT.ok);
  });
});

describe.skipIf(skipLoudly('traffic by pair'))('on docker', { tags: ['slow'] }, () => {
  let server: TestEngine;
  let flags: string[];
  beforeAll(async () => {
    server = await startTestEngine();
    vi.stubEnv('DOCKER_HOST', server.host);
    flags = ['--cluster', 'docker', '--image', (await ensureImage(engineAt(server.host))).name];
  }, 240_000);
  afterAll(async () => {
    vi.unstubAllEnvs();
    await server?.stop();
  });

  it('traffic between regions is within 3% of a capture', async ({ annotate }) => {
    await annotate(await expectEqualToCapture(...flags));
  });

  it('a member is counted at its new address', () => expectCountedAtNewAddress(...flags));
});
