import { existsSync, readFileSync } from 'node:fs';
import { execaNode } from 'execa';
import { expect, test, vi } from 'vitest';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { MARKERS } from '../../run/store/store.ts';
import { enterChange, hearsay, jsonIn, runNumbersIn } from './projects.testkit.ts';

const VARIED = 'acceptOldFailures: true\nscenarios: { only: { time: 4s, partition: true, vary: shape } }\n';
const GATE = ['test', '--against', 'HEAD', '--seed', '1', '--runs', '6', '--max-runs', '12', '--out', 'out'];

test('a gate that was interrupted while it repeated a plan keeps those runs', async () => {
  enterChange(VARIED, 0, 0.08);
  const [list, dir] = [`out/only/${MARKERS.repeats}`, 'out/only/after'];
  const child = execaNode(programPath('cli.js'), GATE, { nodeOptions: WITHOUT_CHARTS, reject: false });
  await vi.waitUntil(() => existsSync(`${dir}/run-7/${MARKERS.finished}`), { timeout: 120_000, interval: 5 });
  child.kill('SIGINT');
  expect((await child).exitCode).toBe(130);
  expect(jsonIn(`${dir}/summary.json`).gate.failures).toMatchObject([{ run: 6 }]);
  const [repeated, history] = [jsonIn(list), readFileSync(`${dir}/run-7/history.jsonl`, 'utf8')];
  expect(repeated[0]).toMatchObject([7, { run: 6 }]);

  expect(await hearsay(...GATE)).toMatchObject({ code: 0, stderr: expect.stringContaining('reusing') });
  expect(jsonIn(list).slice(0, repeated.length)).toEqual(repeated);
  expect(readFileSync(`${dir}/run-7/history.jsonl`, 'utf8')).toBe(history);
  expect(jsonIn('out/suite.json').scenarios[0].failures).toMatchObject([{ status: 'flaky', run: 6 }]);
  const variantsOf = (side: string) =>
    runNumbersIn(`out/only/${side}`).map((run) => jsonIn(`out/only/${side}/run-${run}/plan.json`).variant.number);
  expect([variantsOf('before'), variantsOf('after')]).toEqual(Array(2).fill([1, 2, 3, 4, 5, 1, 1, 1, 1, 1, 1, 1]));
});
