/** kubectl is faked by a script, and the Job's pods are local processes. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine } from '../../../harness/cli/wording.testkit.ts';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import { kubeconfigOf } from '../../deployments/kubernetes/fake-kubectl.testkit.ts';

const dir = stubProgramsDir();

const PODS = 3;
const SEARCH = [
  'explore',
  '--protocol',
  'textbook/anti-entropy',
  '--runs',
  '20',
  '--keep-going',
  '--time',
  '10s',
  '--members',
  '4-5',
  '--seed',
  'Job_1',
];

/** Installs a fake kubectl that reports `done` completed pods. */
function fakeKubectl(done: number): void {
  const items = Array.from({ length: done }, (_, index) => {
    return { metadata: { name: String(index) }, status: { phase: 'Succeeded' } };
  });
  const job = { spec: { completions: PODS }, status: { succeeded: done } };
  const script = `#!/bin/sh
while case "$1" in --*) true;; *) false;; esac; do shift; done
case "$*" in
  "config view "*) echo '${JSON.stringify(kubeconfigOf())}';;
  "get job/explore-job-1 "*) echo '${JSON.stringify(job)}';;
  "get pods --selector job-name=explore-job-1 "*) echo '${JSON.stringify({ items })}';;
  "logs "*) cat ${dir}/$2.json;;
  *) echo 'E1223 06:51:12 tried in vain' >&2; echo 'Error from server (NotFound): jobs.batch "x" not found' >&2; exit 1;;
esac
`;
  writeFileSync(join(dir, 'kubectl'), script, { mode: 0o755 });
}

it('a search sharded over pods finds the same failures as on one machine', async () => {
  const printed = await callCli(...SEARCH, '--job', String(PODS));
  const [job, program] = parseAllDocuments(printed.stdout).map((document) => document.toJS());
  const files = [
    ...Object.entries<string>(program.data).map(([name, text]) => [name, Buffer.from(text)] as const),
    ...Object.entries<string>(program.binaryData).map(([name, text]) => [name, Buffer.from(text, 'base64')] as const),
  ];
  // Kubernetes allows 1 MiB, and custom protocols need room too.
  expect(files.reduce((sum, [, bytes]) => sum + bytes.length, 0)).toBeLessThan(2 ** 19);
  for (const [name, bytes] of files) writeFileSync(join(dir, name), bytes);
  const temporary = mkdtempSync(join(dir, 'tmp-'));
  const [node, ...args] = job.spec.template.spec.containers[0].command;
  expect([job.spec.completions, node]).toEqual([PODS, 'node']);
  const asOld = ['--import', "data:text/javascript,Object.defineProperty(process, 'version', { value: 'v24.1.0' })"];
  expect(await execa(process.execPath, [...asOld, ...args], { cwd: dir, reject: false })).toMatchObject({
    exitCode: 69,
    stderr: expect.stringMatching(/^[^\n]*needs Node\.js 26.*v24\.1\.0.*--image[^\n]*$/),
  });
  for (let index = 0; index < PODS; index++) {
    const { stdout } = await execa(process.execPath, args, {
      cwd: dir,
      env: { JOB_COMPLETION_INDEX: String(index), TMPDIR: temporary },
    });
    writeFileSync(join(dir, `${index}.json`), stdout);
  }
  fakeKubectl(PODS - 1);
  const early = await callCli('merge', 'job/explore-job-1');
  expect(errorLine(early.stderr)).toMatchInlineSnapshot(
    `"hearsay: 2 of 3 shards of this search have finished (given: job/explore-job-1); wait: kubectl wait job/explore-job-1 --for=condition=complete --timeout=24h"`,
  );
  fakeKubectl(PODS);
  const merged = JSON.parse((await callCli('merge', 'job/explore-job-1', '--json', '--out', join(dir, 'a'))).stdout);
  const unsharded = JSON.parse((await callCli(...SEARCH, '--json', '--out', join(dir, 'b'))).stdout);
  expect(merged.complete).toBe(true);
  expect(merged.tally.groups.length).toBeGreaterThan(0);
  expect({ ...merged.tally, figures: [] }).toEqual({ ...unsharded.tally, figures: [] });
});

it('rejects a missing Job and unsupported flags with a one-line error', async () => {
  fakeKubectl(PODS);
  const { code, stderr } = await callCli('merge', 'job/x');
  expect(code).toBe(64);
  expect(errorLine(stderr)).toMatchInlineSnapshot(
    `"hearsay: this search cannot be read: jobs.batch "x" not found (given: job/x); see kubectl get jobs"`,
  );
  expect((await callCli(...SEARCH, '--job', '3', '--parallel', '2')).stderr).toContain('given: --parallel');
  expect((await callCli('explore', '--system', 'redis', '--job', '3')).stderr).toContain('given: --job');
});
