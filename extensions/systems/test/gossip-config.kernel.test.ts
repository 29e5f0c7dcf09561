/** Runs real Serf and Alertmanager with configurations that turn encryption on. */
// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SystemTestRunner } from '../../../harness/adapters/driver/system-runs.testkit.ts';
import { whySystemCannotRun } from '../../../harness/clusters/netns/requirements.testkit.ts';

const CASES = [
  {
    system: 'serf',
    program: 'serf',
    config: '{"keyring_file": "k", "rpc_auth": "x", "start_join": ["a"]}',
    confirmed: 3,
  },
  {
    system: 'alertmanager',
    program: 'prometheus-alertmanager',
    config: 'ARGS="--cluster.tls-config=t.yml"',
    confirmed: 1,
  },
];

for (const { system, program, config, confirmed } of CASES) {
  const skipReason = await whySystemCannotRun(program, `apt-get install ${program}`);
  it.skipIf(skipReason !== undefined).concurrent(`${system} encrypts, and keeps a foreign member out`, async () => {
    const runs = await SystemTestRunner.create();
    try {
      const file = join(runs.root, 'config');
      writeFileSync(file, config);
      const { verdict, verdictOf } = await runs.run(
        '--system',
        system,
        '--config',
        file,
        '--members',
        '3',
        '--workload',
        'membership',
        '--foreign-member',
        'n3',
        '--profile',
        'quick',
        '--time',
        '10s',
      );
      expect(verdictOf('cluster-isolation')).toBe('valid');
      expect(verdict.configReadBack).toMatchObject({ equal: confirmed, differences: [] });
    } finally {
      await runs.end();
    }
  });
}
