import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { builtinProtocols } from '../app/protocol-registry.ts';
import { whySystemCannotRun } from '../clusters/netns/requirements.testkit.ts';
import { prepareSystem } from './measure-system.ts';
import { Progress } from './progress.ts';
import { SystemRuns } from './system-runs.ts';

const RELAY = fileURLToPath(new URL('../test/load/adapter.mjs', import.meta.url));

test.skipIf(await whySystemCannotRun('node', 'install Node.js'))(
  'the time budget ends a run or its start, which has not failed',
  async () => {
    const out = mkdtempSync(join(tmpdir(), 'hearsay-capacity-'));
    onTestFinished(() => rmSync(out, { recursive: true, force: true }));
    const ignore = () => undefined;
    const prepared = await prepareSystem(RELAY, { members: [3], out }, { protocols: builtinProtocols(), log: ignore });
    const runs = new SystemRuns({ ...prepared, seeds: ['s-1'], parallel: 1, progress: new Progress() });
    // This cluster forms in time, and goes on to the end of the budget.
    expect(await runs.run({ members: 3, kind: 'crash' }, 1, 16_000, 12_000)).toEqual([]);
    expect(runs.spentMs).toBeGreaterThanOrEqual(16_000);
    // This one has no time to form.
    expect(await runs.run({ members: 4, kind: 'crash' }, 1, Infinity, runs.spentMs)).toEqual([]);
    expect(runs.failed.size).toBe(0);
  },
);
