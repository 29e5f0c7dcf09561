import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { programPath } from '../../host/program-path.ts';
import { GuardianClient } from './guardian-client.ts';
import { parseGuardianMessage } from './guardian-messages.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-guardian-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function directory(name: string): string {
  const path = join(root, name);
  mkdirSync(path, { recursive: true });
  return path;
}

test('removes a cgroup whose path contains a newline, but not the paths before and after the newline', async () => {
  const [first, second] = [directory('first'), directory('second')];
  const owned = directory(`first\n${second}`);
  const guard = new GuardianClient();
  guard.removeCgroupOnExit(owned);
  await guard.end();
  expect([owned, first, second].map((path) => existsSync(path))).toEqual([false, true, true]);
});

test('ignores invalid lines and still handles later messages', async () => {
  const [bare, truncated, owned] = [directory('bare'), directory('truncated'), directory('owned')];
  const message = (path: string): string => JSON.stringify({ type: 'cgroup', path });
  const input = [bare, message('bare'), message(owned), message(truncated).slice(0, -1)].join('\n');
  await execa(process.execPath, [programPath('guardian.js')], { input, cwd: root });
  expect([bare, truncated, owned].map((path) => existsSync(path))).toEqual([true, true, false]);
});

test.each([
  'null',
  '7',
  '{"type":"remove","path":"/tmp/a"}',
  '{"type":"cgroup","path":"/"}',
  '{"type":"cgroup"}',
  '{"type":"watch","pid":1}',
  '{"type":"watch","pid":"12"}',
  '{"type":"command","args":"clean"}',
])('rejects %s as a message', (line) => {
  expect(parseGuardianMessage(line)).toBeUndefined();
});
