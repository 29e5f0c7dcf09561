import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import type { Plan } from '../../../../domain/model/plan.ts';
import { installationOf } from '../../../../domain/model/systems/system-capabilities.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { serf } from '../../../app/subjects/builtin-systems.testkit.ts';
import { rejectionOf } from '../../../cli/wording.testkit.ts';
import { ensureSystemImage } from './system-image.ts';

test.skipIf(process.platform !== 'linux')(
  'refuses to build an image from a start script, whose other files would be missing',
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-script-'));
    const program = join(dir, 'member');
    writeFileSync(program, '#!/bin/sh\nexec java -cp lib Member\n');
    chmodSync(program, 0o755);
    const channels = [{ name: 'mine', protocol: 'mine', settings: settingsOf(serf.settings, 'default') }];
    const plan = { members: [{ name: 'n1', startAtMs: 0 }], channels } as unknown as Plan;
    try {
      const request = {
        system: { ...installationOf({ ...serf, name: 'mine', program }), command: serf.command },
        image: undefined,
      };
      const building = ensureSystemImage({} as Docker, request, { plan, run: '00000000' });
      expect(await rejectionOf(building)).toMatchInlineSnapshot(
        `"UnavailableError: cannot build an image of mine: its executable is a script that needs other files (given: <path>); remove --cluster docker, or specify an image with --image"`,
      );
    } finally {
      rmSync(dir, { recursive: true });
    }
  },
);

test("takes no image's file for a local configuration file", async () => {
  const system = { ...installationOf(serf), command: () => ({ args: ['/etc/passwd'] }) };
  const plan = {
    members: [{ name: 'n1' }],
    channels: [{ name: 'serf', protocol: 'serf', settings: {} }],
  } as unknown as Plan;
  const building = ensureSystemImage({} as Docker, { system, image: 'shop' }, { plan, run: '00000000' });
  await expect(building).rejects.toMatchObject({ exitCode: 64, message: expect.stringContaining('/etc/passwd') });
});
