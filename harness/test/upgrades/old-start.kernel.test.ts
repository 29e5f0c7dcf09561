/** A release that repairs a service which did not start. */
import { describe, expect, it } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { type Edit, edit, release, sourceOf } from './release.testkit.ts';

const FILES = { 'store.mjs': `// starts\n${sourceOf('store.mjs')}`, 'adapter.mjs': sourceOf('adapter.mjs') };
const BROKEN: Edit = ['store.mjs', '// starts', 'process.exit(7);'];
const REPAIRED: Edit = ['store.mjs', 'process.exit(7);', '// starts'];
const STEADY = { system: './adapter.mjs', upgradePaths: undefined, members: 2, time: '2s' };

async function gate(...flags: string[]) {
  const { code, stdout, stderr } = await callCli('test', '--against', 'HEAD', '--seed', '1', '--json', ...flags);
  return { code, stderr, scenario: JSON.parse(stdout).scenarios[0] };
}

describe.skipIf((await whySystemCannotRun('node', 'install Node.js')) !== undefined)('an old cluster', () => {
  it('that does not start is unknown, unless a regression is allowed', async () => {
    release(FILES, STEADY, [BROKEN]);
    edit([REPAIRED]);
    const strict = await gate('--runs', '1');
    expect([strict.code, strict.scenario.verdicts.valid], strict.stderr).toEqual([2, 1]);
    const allowed = await gate('--runs', '1', '--out', 'runs/part', '--allow-regression');
    expect([allowed.code, allowed.stderr.replace(/\s+/g, ' ')]).toEqual([0, expect.stringContaining('1 not compared')]);
    const combined = await gate('--runs', '1', '--allow-regression', '--combine', 'runs/part', '--out', 'runs/all');
    expect(combined.code, combined.stderr).toBe(0);
  });

  it.each<[string, Edit[], Edit[]]>([
    ['that does not start', [BROKEN], [['store.mjs', '(7)', '(8)']]],
    ['that starts', [], [BROKEN]],
  ])('%s excuses no new one that does not', async (_, old, change) => {
    release(FILES, STEADY, old);
    edit(change);
    expect((await gate('--runs', '1', '--allow-regression')).code).toBe(69);
  });

  it('that does not start leaves no upgrade to test', { tags: ['slow'] }, async () => {
    release(FILES, { system: './adapter.mjs', upgradePaths: { all: [{ upgrade: 'all' }, 'checkpoint'] } }, [BROKEN]);
    edit([REPAIRED]);
    expect((await gate()).code).toBe(69);
    expect(await gate('--allow-regression')).toMatchObject({ code: 0, scenario: { result: 'not due' } });
  });
});
