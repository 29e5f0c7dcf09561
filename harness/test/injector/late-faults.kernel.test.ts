/** Many mixed faults on a host whose commands are slow. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { readHistory } from '../../run/store/history-file.ts';

const KINDS = [
  { type: 'tcp-fault', mode: 'reset' },
  { type: 'delay', delayMs: 5, jitterMs: 0 },
  { type: 'bandwidth', bitsPerSecond: 1e6, queueMs: 200 },
  { type: 'loss', probability: 0.01 },
];

it.skipIf(await whySystemCannotRun('serf', 'install Serf'))(
  'gives a verdict that says how late faults were',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-late-'));
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(directory, { recursive: true, force: true });
    });
    const [file, out] = [join(directory, 'base', 'plan.json'), join(directory, 'run')];
    const flags = '--system serf --profile quick --members 3 --time 4s --seed 1 --plan-only'.split(' ');
    await callCli('nemesis', ...flags, '--out', join(directory, 'base'));
    const faults = Array.from({ length: 280 }, (_, n) => {
      return { ...KINDS[n % KINDS.length], id: `f${n}`, links: 'all', atMs: 500 + 10 * n, untilMs: 530 + 10 * n };
    });
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), faults }));
    const { PATH } = process.env;
    writeFileSync(join(directory, 'nft'), `#!/bin/sh\nsleep 0.25\nPATH='${PATH}:/usr/sbin' exec nft "$@"\n`, {
      mode: 0o755,
    });
    vi.stubEnv('PATH', `${directory}:${PATH}`);

    const { stdout } = await callCli('nemesis', '--plan', file, '--cluster', 'netns', '--out', out);
    const { exitCode, lateFaults }: RunVerdict = JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8'));
    expect([EXIT.ok, EXIT.unknown]).toContain(exitCode);
    expect(lateFaults).toMatch(/s late.*skipped/);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/s late.*skipped/);
    expect(JSON.parse((await callCli('check', out, '--json')).stdout).lateFaults).toBe(lateFaults);
    const lines: HistoryLine[] = [];
    readHistory(join(out, 'history.jsonl'), (line) => lines.push(line));
    expect(new Set(lines.flatMap((line) => (line.type === 'applied' ? line.fault : []))).size).toBe(faults.length);
  },
);
