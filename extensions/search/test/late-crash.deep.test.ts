/** A Go program that crashes some time after a restart, while all views are correct. Skipped if Go is not installed. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { loadProtocols } from '../../../harness/app/load-custom-protocols.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { PROTOCOLS_VARIABLE } from '../../../harness/clusters/common/protocols-variable.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { RESTART_WATCH_MS } from '../../../harness/run/restart-watch.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { runTrial, violatedProperties } from '../trial.ts';

const LIBRARIES = fileURLToPath(new URL('../../../examples/libraries', import.meta.url));
const workDir = mkdtempSync(join(tmpdir(), 'hearsay-late-crash-'));
afterAll(() => rmSync(workDir, { recursive: true, force: true }));

const HEAL_MS = 4000;
const SEEDED_BUG = `
	if member.Life > 1 {
		time.AfterFunc(45*time.Duration(s.IntervalMs)*time.Millisecond, func() { panic("gave up") })
	}
	g := &group{`;
const kill = (target: string, restart: 'never' | 'with-state' | 'without-state') =>
  ({ id: `kill-${target}`, type: 'kill', targets: [target], restart, atMs: 3000, untilMs: HEAL_MS }) as const;

describe.skipIf(spawnSync('go', ['version']).status !== 0)('a late crash (needs go)', () => {
  const file = join(workDir, 'heartbeats.mjs');
  let protocols: ProtocolSet;

  beforeAll(async () => {
    cpSync(LIBRARIES, workDir, { recursive: true });
    const replaceIn = (path: string, text: string, replacement: string): void =>
      writeFileSync(path, readFileSync(path, 'utf8').replace(text, replacement));
    replaceIn(join(workDir, 'heartbeats', 'main.go'), 'g := &group{', SEEDED_BUG);
    replaceIn(file, 'detectionMs: silenceMs + 2 * intervalMs + second', 'detectionMs: minute');
    ({ protocols } = await loadProtocols([file], {}));
  });

  function planWith(faults: Plan['faults'], intervalMs = 200): Plan {
    const overrides = [{ protocol: 'heartbeats', key: 'intervalMs', text: String(intervalMs) }];
    const request = { seed: 'late', nodes: 3, timeMs: HEAL_MS, protocols: ['heartbeats'], faults: [], overrides };
    return { ...makePlan({ ...request, profile: 'quick' }, protocols.catalog), faults };
  }

  function run(plan: Plan) {
    let endMs = 0;
    const { properties } = runTrial(plan, protocols.analyzerDeps, {
      record(line) {
        if (line.type === 'end') endMs = line.time / 1e6;
      },
    });
    return { afterHealMs: endMs - HEAL_MS, violated: violatedProperties(properties).map(({ name }) => name) };
  }

  it('is seen 9 s after a restart', () => {
    expect(run(planWith([kill('n2', 'without-state')])).violated).toContain('no-crash');
  });

  it('is waited for only after a restart, and only for a limited time', () => {
    expect(run(planWith([])).afterHealMs).toBeLessThan(3000);
    const { violated, afterHealMs } = run(planWith([kill('n2', 'with-state')]));
    expect(violated).toEqual([]);
    expect(afterHealMs).toBeGreaterThanOrEqual(RESTART_WATCH_MS);
    expect(afterHealMs).toBeLessThan(RESTART_WATCH_MS + 1000);
  });

  it('is waited for as long after the last detection as the plan says', () => {
    const full = planWith([kill('n3', 'never')]);
    const endsAfter = (afterDetectionMs: number) => run({ ...full, closing: { ...full.closing, afterDetectionMs } });
    expect(run(full).afterHealMs).toBeGreaterThanOrEqual(60_000);
    const [short, long] = [endsAfter(5000), endsAfter(15_000)];
    expect(short.violated).toEqual([]);
    expect(long.afterHealMs - short.afterHealMs).toBeCloseTo(10_000, 0);
    // The detection comes 2 s after the heal.
    expect(short.afterHealMs).toBeGreaterThan(6500);
  });

  it('is found and shrunk if it comes while a run only waits out the detection bound', () => {
    const plan = planWith([kill('n2', 'without-state'), kill('n3', 'never')], 500);
    expect(run(plan).violated).toContain('no-crash');
    const path = join(workDir, 'plan.json');
    writeFileSync(path, JSON.stringify(plan));
    const args = [programPath('cli.js'), 'shrink', path, '--max-runs', '3', '--out', join(workDir, 'shrunk')];
    const env = { ...process.env, [PROTOCOLS_VARIABLE]: file };
    expect(spawnSync(process.execPath, args, { encoding: 'utf8', env })).toMatchObject({
      status: EXIT.ok,
      stdout: expect.stringContaining('shrunk: no-crash'),
    });
  });
});
