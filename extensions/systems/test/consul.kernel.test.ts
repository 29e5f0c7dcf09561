/**
 * Runs real Consul through the CLI: a server crashes, all other members detect it, and no acknowledged write is lost.
 */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { SystemTestRunner } from '../../../harness/adapters/driver/system-runs.testkit.ts';
import { whySystemCannotRun } from '../../../harness/clusters/netns/requirements.testkit.ts';
import { consul } from '../adapters/consul/consul.ts';

const skipReason = await whySystemCannotRun('consul', consul.install);

describe.skipIf(skipReason !== undefined)('three real Consul servers and a client agent', () => {
  let runs: SystemTestRunner;
  beforeAll(async () => {
    runs = await SystemTestRunner.create();
  });
  afterAll(() => runs?.end());

  it('detect a crash and keep all acknowledged writes', async () => {
    const flags = ['--system', 'consul', '--members', '4', '--profile', 'quick', '--time', '25s', '--kill', 'n1'];
    const { lines, verdictOf } = await runs.run(...flags);
    expect(['fault-effect', 'convergence', 'detection', 'lost-writes'].map(verdictOf)).toEqual(Array(4).fill('valid'));
    const roles = lines.flatMap((line) =>
      line.type === 'observe' && line.kind === 'roles' ? [`${line.member} ${line.roles.join(' ')}`] : [],
    );
    expect(roles).toContain('n4 client');
    expect(roles.filter((role) => role.includes('leader'))).not.toEqual([]);
    // Only servers report whether they can serve clients.
    const reporters = lines.flatMap((line) => (line.type === 'observe' && line.kind === 'serves' ? [line.member] : []));
    expect([...new Set(reporters)].sort()).toEqual(['n1', 'n2', 'n3']);
  });

  it('run with the TLS and ACLs of an HCL file, and report them', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-consul-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, 'consul.hcl');
    writeFileSync(
      file,
      `datacenter = "east"
      ports { http = -1, https = 8443 }
      tls "defaults" { ca_file = "/ca.pem", verify_incoming = true, verify_server_hostname = true }
      acl { enabled = true, default_policy = "deny" }`,
    );
    const flags = ['--system', 'consul', '--members', '4', '--profile', 'quick', '--time', '15s', '--kill', 'n4'];
    const { lines, verdictOf } = await runs.run(...flags, '--config', file);
    expect(['convergence', 'lost-writes'].map(verdictOf)).toEqual(['valid', 'valid']);
    const reports = lines.filter((line) => line.type === 'observe' && line.kind === 'config');
    const equal = expect.arrayContaining(['verify_incoming_rpc', 'verify_server_hostname', 'acl.default_policy']);
    expect(reports.length).toBeGreaterThanOrEqual(4);
    for (const report of reports) expect(report).toMatchObject({ equal, differences: [] });
  });
});
