/** Releases of a small store, through its adapter. */

import { describe, expect, it } from 'vitest';
import { startPrivateEngine, whyNoPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { type Edit, edit, gate, release, sourceOf } from './release.testkit.ts';

const FILES = { 'store.mjs': sourceOf('store.mjs'), 'adapter.mjs': sourceOf('adapter.mjs') };
const inStore = (text: string, replacement: string): Edit => ['store.mjs', text, replacement];

const RENAMED_API = Object.keys(FILES).flatMap((file): Edit[] => [
  [file, 'PEERS', 'SEEDS'],
  [file, '/members', '/cluster'],
]);
const MOVED_FILE = inStore('state.json', 'store.json');
const VERSION_BYTE = [
  inStore('JSON.stringify({ entries })', "'\\x02' + JSON.stringify({ entries })"),
  inStore('parse(packet)', 'parse(packet.subarray(packet[0] === 2 ? 1 : 0))'),
];
const RENAMED_FIELD = [
  inStore('({ entries })', '({ updates: entries })'),
  inStore('(packet).entries', '(packet).updates'),
];
const ONE_WAY_FILE = [
  inStore('stringify([...state])', 'stringify({ all: [...state] })'),
  inStore('JSON.parse(saved)', 'JSON.parse(saved).all ?? JSON.parse(saved)'),
];
const IN_MEMORY = inStore('existsSync(FILE)', 'false');

const skipReason = await whySystemCannotRun('node', 'install Node.js');

describe.skipIf(skipReason !== undefined)('an upgrade of a store', () => {
  async function expectLostFile(options: object): Promise<void> {
    const upgradePaths = { stop: ['checkpoint', { upgrade: 'all', atOnce: true }, 'checkpoint'] };
    release(FILES, { system: './adapter.mjs', members: 2, upgradePaths, ...options });
    edit([...RENAMED_API, MOVED_FILE]);
    const { code, text } = await gate();
    expect(text).toMatch(/after the full stop, n1 and n2 \(new\) returned 0 of \d+ earlier writes/);
    expect(code).toBe(1);
  }

  it('fails after a full stop if the new build, with its own adapter, ignores the old file', () => expectLostFile({}));

  it('does not blame a release for a table that two adapters cannot share', async () => {
    const files = { ...FILES, 'names.mjs': 'export const names = new Map();' };
    const steps = [{ upgrade: 'n2' }, { until: 'converged', within: '3s' }, 'checkpoint'];
    release(files, { system: './adapter.mjs', members: 2, upgradePaths: { mixed: steps } }, [
      ['adapter.mjs', 'export default', "import { names } from './names.mjs';\nexport default"],
      ['adapter.mjs', 'const request =', 'names.set(address, name);\nconst request ='],
      ['adapter.mjs', 'alive.includes(other.address)', 'alive.includes(other.address) && names.has(other.address)'],
    ]);
    edit([inStore('const FILE', '// A comment.\nconst FILE')]);
    const { code, statuses, notes, text } = await gate();
    expect([code, statuses], text).toEqual([2, 'not tested']);
    expect(notes).toContainEqual(expect.stringContaining('globalThis'));
  });

  it.skipIf(whyNoPrivateEngine() !== undefined)('does so in containers too', { tags: ['slow'] }, async () => {
    const engine = await startPrivateEngine('upgrade');
    await expectLostFile({ cluster: 'docker', dockerHost: engine.host }).finally(() => engine.stop());
  });

  it.for<[string, Edit[], Edit[], string[]]>([
    ['a version byte', [], VERSION_BYTE, ['mixed']],
    ['a renamed field', [], RENAMED_FIELD, ['mixed']],
    ['a file that the old build cannot read', [], ONE_WAY_FILE, ['mixed-rollback', 'rollback']],
    ['a harmless change', [], RENAMED_API, []],
    ['a moved file that neither build reads', [IN_MEMORY], [MOVED_FILE], []],
  ])('with %s', { tags: ['slow'] }, async ([, before, change, failed]) => {
    release(FILES, { system: './adapter.mjs' }, before);
    edit(change);
    const { code, phases, text } = await gate();
    expect(
      phases.flatMap(({ status, phase }) => (status === 'failed' ? phase : [])),
      text,
    ).toEqual(failed);
    expect(code).toBe(Math.min(1, failed.length));
  });
});
