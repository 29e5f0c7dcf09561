import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { capacityJson } from '../../capacity/results.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';

/** Runs `capacity` with one run at each point, in a directory that lasts as long as the test. */
export async function ask(flags: string, ...more: string[]) {
  const out = mkdtempSync(join(tmpdir(), 'hearsay-capacity-'));
  onTestFinished(() => rmSync(out, { recursive: true, force: true }));
  const argv = ['capacity', ...flags.split(' '), ...more, '--runs', '1', '--seed', '1', '--json', '--out', out];
  const result = await callCli(...argv);
  const json: ReturnType<typeof capacityJson> = JSON.parse(result.stdout || '{}');
  const answer = (name: string) => json.answers?.findLast(({ figure }) => figure === name)?.value ?? Number.NaN;
  return { ...result, json, out, argv, answer };
}
