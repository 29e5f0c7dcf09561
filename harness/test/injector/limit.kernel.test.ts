/** Real services below and beyond what the packet queue carries. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-injector-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const slo = join(directory, 'slo.yaml');
writeFileSync(slo, 'bytes_per_member_second: "< 2MB/s"');

/** Only the queue can corrupt packets, so this keeps a kernel with netem from taking over the other fault. */
const IN_QUEUE = ['--corrupt', '0.000001%'];

async function run(adapter: string, ...flags: string[]) {
  const out = mkdtempSync(join(directory, 'run-'));
  const system = fileURLToPath(new URL(adapter, import.meta.url));
  const { stdout } = await callCli('nemesis', '--system', system, ...flags, '--seed', '1', '--out', out);
  const read = (name: string): string => readFileSync(join(out, name), 'utf8');
  const history = read('history.jsonl')
    .trim()
    .split('\n')
    .map((line): HistoryLine => JSON.parse(line));
  const verdict: RunVerdict = JSON.parse(read('verdict.json'));
  return {
    stored: [out, '--system', system],
    text: stdout.replace(/\s+/g, ' '),
    verdict,
    lines: history.filter((line) => line.type === 'injector'),
  };
}

const bulk = (megabytes: number, ...flags: string[]) =>
  run('bulk-adapter.mjs', '--set', `bulk.megabytes=${megabytes}`, '--time', '5s', ...flags);

describe.skipIf(await whySystemCannotRun('python3', 'install Python'))("the packet queue's limit", () => {
  it('is not reached by a light load', async () => {
    const { verdict, lines } = await bulk(1, '--delay', '5ms', '--reorder', '5%', '--slo', slo);
    expect([verdict.exitCode, verdict.injectorLimit]).toEqual([EXIT.ok, undefined]);
    expect(lines.reduce((sum, { packets }) => sum + packets, 0)).toBeGreaterThan(100);
  });

  it.each([
    ['--delay', '5ms'],
    ['--loss', '0.001%'],
  ])('is named with %s %s, also from the stored run, and does not excuse the flood', async (...fault) => {
    const { stored, text, verdict } = await bulk(10_000, ...fault, ...IN_QUEUE, '--slo', slo);
    expect(text).toMatch(/packet queue could not keep up at [\d,]+ packets\/s.*lower the rate/);
    expect(verdict.slos).toMatchObject([{ status: 'missed' }]);
    expect(JSON.parse((await callCli('check', ...stored, '--json')).stdout).injectorLimit).toEqual(
      verdict.injectorLimit,
    );
  });

  it('does not apply to --bandwidth, which the kernel enforces', async () => {
    const { verdict, lines } = await bulk(200, '--bandwidth', '1gbit');
    expect([verdict.injectorLimit, lines]).toEqual([undefined, []]);
  });

  it("is not called the service's when a delay meets large broadcasts", async () => {
    const load = ['--workload', 'broadcast', '--rate', '300/s', '--message-size', '50kB', '--time', '10s'];
    const { verdict } = await run('../load/adapter.mjs', ...load, '--delay', '5ms');
    expect(verdict.metrics.offered_per_second).toBeGreaterThan(290);
    expect(verdict.backlog?.limit).not.toBe('service');
  });
});
