/** Runs each real system with a manifest full of secrets, and searches all that the run writes. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, it, vi } from 'vitest';
import {
  type SystemName,
  writeFiles,
} from '../../../../harness/app/systems/config/server-flags/read-config.testkit.ts';
import { whySystemCannotRun } from '../../../../harness/clusters/netns/requirements.testkit.ts';
import { useNemesis } from '../../../../harness/test/adoption/adoption.testkit.ts';
import { formatsOf, markersIn, markersInFiles, PLANTED } from './places.testkit.ts';

const nemesis = useNemesis({ hasCharts: true });
const root = mkdtempSync(join(tmpdir(), 'hearsay-secrets-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** The name of the file is no secret, so the search must find it. */
const CONTROL = 'zq7xj9control';

for (const system of Object.keys(PLANTED) as SystemName[]) {
  const { program } = PLANTED[system];
  it.skipIf(await whySystemCannotRun(program, `install ${program}`)).concurrent(
    `a run of ${system} writes no secret`,
    // Only the full run of CI builds Consul.
    { tags: system === 'consul' ? ['slow'] : [] },
    async ({ expect }) => {
      vi.stubEnv('HEARSAY_PASSWORD', 'zq7xj9password');
      const path = writeFiles(join(root, system), { [CONTROL]: formatsOf(system).manifest.m });
      const { code, output, out } = await nemesis(
        system,
        '--config',
        path,
        '--members',
        '3',
        '--profile',
        'quick',
        '--time',
        '4s',
      );
      expect([0, 1, 2], output).toContain(code);
      expect(readdirSync(out)).toEqual(expect.arrayContaining(['plan.json', 'report.html']));
      expect([markersInFiles(out), markersIn(output)]).toEqual([[CONTROL], [CONTROL]]);
    },
  );
}
