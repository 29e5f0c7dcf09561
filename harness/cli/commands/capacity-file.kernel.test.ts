/**
 * `capacity --file` with a custom adapter: in an image that the file's `build` creates, and as Go source in the
 * simulator.
 */
// @module-tag slow
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import type { CapacityEstimate } from '../../capacity/estimates.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { skipLoudly, startPrivateEngine, whyNoPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { watchHostLoad } from '../../test/e2e/host-load.testkit.ts';

const missing = ['docker', 'go'].find((program) => !hasProgram(process.env, program));
const whyNot = missing === undefined ? whyNoPrivateEngine() : `no ${missing}`;

it.skipIf(whyNot !== undefined && skipLoudly('capacity from a file', whyNot)).for([
  ['simulated', 'cluster: sim'],
  ['measured', 'image: service\nbuild: CGO_ENABLED=0 go build -o service . && docker build -t service .'],
])('gives %s values for a service', async ([basis, lines], context) => {
  const skipIfOverloaded = watchHostLoad(context);
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-capacity-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const engine = basis === 'measured' ? await startPrivateEngine('capacity') : undefined;
  onTestFinished(() => engine?.stop());
  const project = join(cwd, 'project');
  cpSync(join(ROOT, 'examples/go-service'), project, { recursive: true });
  writeFileSync(join(project, 'Dockerfile'), 'FROM scratch\nCOPY service /usr/bin/go-service\n');
  writeFileSync(
    join(project, 'hearsay.yaml'),
    `system: ./adapter.mjs\n${lines}\ncapacity: { members: 3, runs: 1, time: 4s }\n`,
  );
  const args = [join(ROOT, 'dist/cli.js'), 'capacity', '--file', 'project', '--json'];
  const env = engine === undefined ? {} : { DOCKER_HOST: engine.host };
  const { exitCode, stdout, stderr } = await execa(process.execPath, args, { cwd, env, reject: false });
  skipIfOverloaded(exitCode !== 0 && stderr.includes(OVERLOADED));
  expect(exitCode, stderr).toBe(0);
  const answers: CapacityEstimate[] = JSON.parse(stdout).answers;
  for (const metric of ['wire_bytes_per_member_second', 'detection_ms.max']) {
    const answer = answers.find(({ figure }) => figure === metric);
    expect(answer, stderr).toMatchObject({ members: 3, basis });
    expect(answer?.value).toBeGreaterThan(1000);
  }
});
