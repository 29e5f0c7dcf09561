/** The fake kubectl runs the pod's shell as a local process. */
import { existsSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { expect, test } from 'vitest';
import type { MemberCommand } from '../../../domain/model/system.ts';
import { installationOf } from '../../../domain/model/systems/system-capabilities.ts';
import type { InjectionTarget } from '../../../harness/clusters/agents/injector-client.ts';
import type { MemberTask } from '../../../harness/clusters/common/backend.ts';
import { until } from '../../../harness/clusters/common/context.testkit.ts';
import type { MemberEvents } from '../../../harness/clusters/common/deployment.ts';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import type { ReadUsage } from '../../../harness/clusters/usage/usage-reader.ts';
import { SKIP_FLAGS, testKubectl } from './fake-kubectl.testkit.ts';
import { SystemPod } from './system-pod.ts';

const dir = stubProgramsDir();

/** Installs a fake kubectl whose pod runs `shell` and reports this container `state`. */
function stubKubectl(shell: string, state: object = { running: {} }): void {
  const pod = { metadata: { name: 'p' }, spec: { containers: [{ name: 'hearsay' }] } };
  const status = { containerStatuses: [{ name: 'hearsay', state }] };
  const script = `${SKIP_FLAGS}
case "$1" in
  create) cat > /dev/null;;
  wait) ${'running' in state ? 'exit 0' : 'exec sleep 20'};;
  get) echo '${JSON.stringify({ ...pod, status })}';;
  attach) cd ${dir} && exec ${shell};;
esac
`;
  writeFileSync(join(dir, 'kubectl'), script, { mode: 0o755 });
}

/** Fake injector that lists and signals local processes. */
const site = {
  injector: {
    async call(method: string, { processes = [], signal }: { processes?: { pid: number }[]; signal?: NodeJS.Signals }) {
      if (method === 'processes') return runningPid === 0 ? [] : [{ pid: runningPid, innerPid: runningPid }];
      for (const { pid } of processes) process.kill(pid, signal);
      return undefined;
    },
  },
} as unknown as InjectionTarget;
let runningPid = 0;

const startPod = (program: string) =>
  SystemPod.start(testKubectl('hearsay'), installationOf({ name: 'any', program, install: '' }), {
    image: 'any',
    run: 'a1',
  });

/** Runs a member to completion, and resolves to its exit reason and log. */
async function run(pod: SystemPod, life: number, command: MemberCommand, kill?: 'SIGKILL') {
  const log = join(dir, `${life}.log`);
  writeFileSync(log, '');
  let exitReason = '';
  const ended: MemberEvents['ended'] = (reason, details) => {
    exitReason = details?.infraError?.message ?? reason;
  };
  const events = { ended, report: () => undefined, garbled: () => undefined };
  const process = pod.start({ life, log, system: { command } } as unknown as MemberTask, events, site);
  if (kill !== undefined) {
    await expect.poll(() => readFileSync(log, 'utf8')).toMatch(/^\d+$/m);
    runningPid = Number(readFileSync(log, 'utf8'));
    process.signal(kill);
  }
  await process.ended;
  runningPid = 0;
  return [exitReason, readFileSync(log, 'utf8').trim()];
}

test('a member gets its files, arguments and environment, and keeps its files across restarts', async () => {
  stubKubectl('sh');
  const pod = await startPod('sh');
  const text = "it's\n$HOME\n";
  const args = ['-c', 'cat data/a.json; echo "$1 $NAMED"; date >> kept; wc -l < kept; exit 3', 'sh', "o'ne  two"];
  const command = { args, files: { 'data/a.json': text }, environment: { NAMED: 'a b' } };
  expect(await run(pod, 1, command)).toEqual(['exit code 3', `${text}o'ne  two a b\n1`]);
  expect(await run(pod, 1, command)).toEqual(['exit code 3', `${text}o'ne  two a b\n2`]);
  // Control: a new life starts in an empty directory.
  expect(await run(pod, 2, command)).toEqual(['exit code 3', `${text}o'ne  two a b\n1`]);
  await pod.end();
});

test('a killed member can be restarted in the same pod', async () => {
  stubKubectl('sh');
  const pod = await startPod('sh');
  const [exitReason] = await run(pod, 1, { args: ['-c', 'echo $$; exec sleep 60'] }, 'SIGKILL');
  expect(exitReason).toBe('SIGKILL');
  expect(await run(pod, 1, { args: ['-c', 'printf done'] })).toEqual(['exit code 0', 'done']);
  await pod.end();
});

test("a member's usage is read on its node, from its program and the directory of its life", async () => {
  stubKubectl('sh');
  const pod = await startPod('sh');
  const pidFile = join(dir, '3/pid');
  const sources: unknown[] = [];
  const call = async (method: string, { source }: { source?: unknown }) => {
    if (method === 'readUsage') return { usage: { cpuMs: sources.push(source) }, atMs: 0 };
    if (method !== 'processes') return undefined;
    await until(() => existsSync(pidFile) && readFileSync(pidFile, 'utf8') !== '', 'it runs');
    return [1, Number(readFileSync(pidFile, 'utf8'))].map((innerPid, i) => ({ pid: 70 + i, innerPid, container: 'c' }));
  };
  const task = { life: 3, log: join(dir, '3.log'), system: { command: { args: ['-c', 'echo $$ > pid'] } } };
  const read = await new Promise<ReadUsage>((measurable) => {
    const events = { ended: () => undefined, report: () => undefined, garbled: () => undefined, measurable };
    pod.start(task as unknown as MemberTask, events, { injector: { call } } as unknown as InjectionTarget);
  });
  expect(await read()).toMatchObject({ cpuMs: 1 });
  expect(sources).toEqual([{ pid: 71, container: 'c', directory: '/hearsay-state/3', countsVolumes: true }]);
  await pod.end();
});

test('gives a one-line error for an image that lacks the program or a shell, or cannot be pulled', async () => {
  stubKubectl('sh');
  await expect(startPod('no-such-program')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: this image has no executable no-such-program (given: any); use another image, or specify its executable with --binary]`,
  );
  const message = 'exec: "sh": executable file not found in $PATH: unknown';
  stubKubectl('sh', { terminated: { reason: 'StartError', message } });
  await expect(startPod('sh')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UnavailableError: this image has no shell, which hearsay needs to start members in Kubernetes (given: any); use an image with sh, or --cluster docker]`,
  );
  stubKubectl('sh', { waiting: { reason: 'ErrImagePull' } });
  await expect(startPod('sh')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UnavailableError: Kubernetes cannot start a pod with this image (ErrImagePull) (given: any); push it to a registry that the nodes can pull from]`,
  );
});

test.each([
  [['sh', 'base64'], {}, /^this image has no mkdir, /],
  [['sh', 'mkdir'], { 'a.conf': 'text' }, /^this image has no base64, /],
  [['sh'], { 'a.conf': 'text' }, /^this image has no mkdir or base64, /],
  [['sh', 'mkdir'], {}, /^exit code 0$/],
])('an image with only %j starts a member with the files %j, or names what it lacks', async (has, files, result) => {
  const bin = mkdtempSync(join(dir, 'bin-'));
  for (const name of has) symlinkSync(execaSync('sh', ['-c', `command -v ${name}`]).stdout, join(bin, name));
  stubKubectl(`env PATH=${bin} sh`);
  const pod = await startPod('sh');
  const [exitReason] = await run(pod, 4, { args: ['-c', 'true'], files });
  expect(exitReason).toMatch(result);
  await pod.end();
});
