import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runCli } from '../../../programs/commands.ts';
import { chartLoader, loadVega } from '../../../reports/chart.ts';
import { stubRenderer } from '../../../reports/stub-renderer.testkit.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { chooseInitSubject } from './init-subject.ts';

/** Without a subject at its top, the file is offered no further scenarios. */
const SUITE = 'cluster: sim\nmembers: 3\ntime: 6s\nscenarios: { crash: { protocol: swim, kill: one } }\n';

/** With `isInterrupted`, Ctrl-C is pressed once the first run has finished. */
async function init(flags: string, isInterrupted = false) {
  chartLoader.load = () => Promise.resolve(stubRenderer);
  onTestFinished(() => void Object.assign(chartLoader, { load: loadVega }));
  const others = process.listeners('SIGINT');
  const write = (text: string): void => {
    if (!isInterrupted || !text.startsWith('[1]')) return;
    // The signal is debounced, and simulated runs would finish meanwhile.
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    for (const listener of process.listeners('SIGINT')) if (!others.includes(listener)) listener('SIGINT');
    vi.runOnlyPendingTimers();
    vi.useRealTimers();
  };
  const stream = { isTTY: false, write };
  return runCli(['init', '--parallel', '1', ...flags.split(' ')], { stdout: stream, stderr: stream, environment: {} });
}

const directories = (): string[] =>
  readdirSync('runs', { withFileTypes: true }).flatMap((each) => (each.isDirectory() ? join('runs', each.name) : []));

test('an interrupted init resumes with its seed and its finished runs', async () => {
  enterProject({ 'hearsay.yaml': SUITE });
  expect(await init('--runs 3', true)).toBe(130);
  const [dir = ''] = directories();
  const writtenAt = () => statSync(join(dir, 'crash/run-1/history.jsonl')).mtimeMs;
  const first = writtenAt();
  expect(existsSync(join(dir, 'crash/run-3/finished.txt'))).toBe(false);
  expect(await init('--runs 3')).toBe(0);
  expect([directories(), writtenAt()]).toEqual([[dir], first]);
  expect(readFileSync(join(dir, 'proposed.yaml'), 'utf8')).toMatch(/detection_ms.* measured .* in 3 runs/);
});

test('an init with other flags, or after one that finished, starts anew', async () => {
  enterProject({ 'hearsay.yaml': SUITE });
  expect(await init('--runs 3 --seed 1', true)).toBe(130);
  for (const count of [2, 3]) {
    expect(await init('--runs 3 --seed 2')).toBe(0);
    expect(directories()).toHaveLength(count);
  }
});

test.each([
  ['', 'timeLimit: 10m'],
  ['timeLimit: 2h\n', 'timeLimit: 2h'],
  ['sloBudget: 20m\n', undefined],
])('with %j, init makes all its runs, and proposes %s', async (budget, proposed) => {
  enterProject({ 'hearsay.yaml': budget + SUITE });
  expect(await init('--runs 3 --seed 1')).toBe(0);
  const text = readFileSync(join(directories()[0] ?? '', 'proposed.yaml'), 'utf8');
  expect(text).toContain('in 3 runs');
  expect(/^timeLimit.*/m.exec(text)?.[0]).toBe(proposed);
  expect(readFileSync('hearsay.yaml', 'utf8')).toBe(budget + SUITE);
});

test('names the Compose file of a directory that has nothing else', async () => {
  enterProject({ 'compose.yaml': 'services: { app: { image: app } }' });
  await expect(chooseInitSubject({ cluster: 'netns' }, undefined)).rejects.toThrow(/compose\.yaml.*--image/);
});
