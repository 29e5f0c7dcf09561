/** A secret is masked wherever a member got it from. */
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { test } from 'vitest';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { canaryProject, pathOf } from './canaries.testkit.ts';

const skipReason = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));

test.skipIf(skipReason !== undefined)('a gate whose member prints its settings and crashes', async (context) => {
  const { dir, hearsay, write, read, list, leaks, word } = canaryProject(context);
  const token = `${word()}7`;
  cpSync(pathOf('settings'), dir, { recursive: true });
  mkdirSync(join(dir, 'config'));
  await execa('git', ['init', '--quiet'], { cwd: dir });
  write('.gitignore', '.env\nconfig/production.json\nruns\ntmp\n');
  write('.env', `API_TOKEN=${token}\nDATABASE_URL=postgres://app:${word()}@db/app\n`);
  write('config/production.json', JSON.stringify({ mail: { password: word() } }));
  write('template.yaml', `secret_key: ${word()}\n`);
  write('hearsay.yaml', 'system: ./adapter.mjs\nruns: 1\nscenarios:\n  crash: { kill: n2, time: 4s }\n');

  const added = { FOR_FILE: word(), FOR_INITIAL_FILE: word() };
  const { code, output } = await hearsay(['test', '--seed', '1', '--out', 'runs/a'], added);
  context.expect(code, output).toBe(1);
  context.expect(leaks()).toEqual([]);
  const log = list('runs/a').find((name) => name.endsWith('n1.log'));
  context.expect(read(`runs/a/${log}`)).toMatch(/with( \[masked:[\w-]+\]){7} session_token=\[masked:session_token\]\n/);
  context.expect(read('runs/a/junit.xml')).toContain('login failed for [masked:API_TOKEN]');
});
