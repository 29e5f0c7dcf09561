import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, it } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from './adoption.testkit.ts';

const nemesis = useNemesis();
const root = mkdtempSync(join(tmpdir(), 'hearsay-configured-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function runWith(name: string, text: string) {
  writeFileSync(join(root, name), text);
  return nemesis('configured.mjs', '--config', join(root, name), '--workload', 'membership', '--time', '4s');
}

describe.skipIf(await whySystemCannotRun('node', 'install Node.js')).concurrent('--config', () => {
  it('has no caveat if members confirm the file', async ({ expect }) => {
    const { verdict, output } = await runWith('whole.conf', 'port 1\nfanout 2\nzone a\n');
    expect(verdict().configReadBack).toEqual({ members: 3, equal: 1, unreported: ['zone'], differences: [] });
    expect(verdict().caveats).toBeUndefined();
    expect(output).not.toContain('partly applied');
  });

  it('names an omitted key and a value that the system changed in every format', async ({ expect }) => {
    const { verdict, output, out } = await runWith('part.conf', 'hook drain.sh\nfanout 9\n');
    expect(verdict().caveats).toEqual([
      'part of part.conf is not applied, so results may differ: hook (runs another program)',
      'members report another configuration, so results may differ: fanout is "3", not "9"',
    ]);
    expect(output).toMatch(/config partly applied; seed/);
    for (const file of ['report.html', 'summary.md', 'junit.xml', 'metrics.prom']) {
      const text = readFileSync(join(out, file), 'utf8');
      expect([text.includes('may differ: hook'), text.includes('may differ: fanout')], file).toEqual([true, true]);
    }
  });
});
