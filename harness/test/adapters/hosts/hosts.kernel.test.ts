/** A member is a host: its names, its signals, its congestion control, and multicast on a kernel that cannot copy it. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { EXIT } from '../../../../util/exit-codes.ts';
import { TestController } from '../../../clusters/common/controller.testkit.ts';
import { skipLoudly, startTestEngine } from '../../../clusters/docker/engine.testkit.ts';
import { whySystemCannotRun } from '../../../clusters/netns/requirements.testkit.ts';
import { addressOf, spareAddressOf } from '../../../clusters/netns/star-topology.ts';
import { programPath } from '../../../host/program-path.ts';

const skipReason = await whySystemCannotRun('ss', 'apt-get install iproute2');
const GROUP = '239.255.77.1:7000';
const ROLLOUT = '--workload membership --time 8s --grace 2s --rollout n3';
const BROADCASTS = '--workload broadcast --rate 20/s --time 3s';
const NO_COPIES = { canCopy: false };

const hostState = (): string[] => [
  hostname(),
  ...[
    '/etc/hosts',
    '/proc/sys/net/ipv4/tcp_congestion_control',
    '/proc/sys/net/ipv4/tcp_allowed_congestion_control',
  ].map((file) => readFileSync(file, 'utf8')),
];

function writeAdapter(options: object) {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-hosts-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const [adapter, source] = [join(root, 'chat.mjs'), fileURLToPath(new URL('adapter.mjs', import.meta.url))];
  const text = `import { adapterOf } from ${JSON.stringify(source)};\nexport default adapterOf(${JSON.stringify(options)});`;
  writeFileSync(adapter, text);
  return { root, adapter };
}

/** Returns an environment whose `nft` refuses `dup` rules, as it does on a kernel without nft_dup_ipv4. */
function withoutCopies(directory: string): { PATH: string } {
  const script = `#!/bin/sh
PATH='${process.env.PATH}'
case "$*" in *-f*) rules=$(cat);; *) exec nft "$@";; esac
case "$rules" in *'dup to'*) echo 'Error: Could not process rule' >&2; exit 1;; esac
printf '%s\\n' "$rules" | nft "$@"`;
  writeFileSync(join(directory, 'nft'), script, { mode: 0o755 });
  return { PATH: `${directory}:${process.env.PATH}` };
}

async function run(options: object, flags: string, { canCopy = true } = {}) {
  const { root, adapter } = writeAdapter(options);
  const before = hostState();
  const controller = new TestController(join(root, 'run'), ['--system', adapter, ...flags.split(' ')], {
    environment: canCopy ? {} : withoutCopies(root),
  });
  const { code } = await controller.end();
  expect(hostState()).toEqual(before);
  const read = (file: string): string => readFileSync(join(controller.run, file), 'utf8');
  return {
    code,
    stderr: controller.stderr,
    verdict: () => JSON.parse(read('verdict.json')) as RunVerdict,
    /** Returns the distinct values that a member logged. */
    logged: (member: string, what: string): string[] => [
      ...new Set(read(`members/${member}.log`).match(new RegExp(`(?<=^${what}: ).*`, 'gm'))),
    ],
  };
}

describe.skipIf(skipReason !== undefined)('a member on netns', () => {
  it('has its host name, resolves names and uses cubic, also after a graceful stop and a new address', async () => {
    const { code, stderr, verdict, logged } = await run({ hasDaemon: true, hasStore: true }, ROLLOUT);
    expect([EXIT.ok, EXIT.unknown], stderr).toContain(code);
    expect(logged('n3', 'identity')).toEqual(['n3,n3,true']);
    expect(logged('n3', 'store resolves')).toEqual(['true']);
    expect(logged('n1', 'n3')).toEqual([addressOf(2), spareAddressOf(2)]);
    expect(logged('n1', 'n1.seeds.hearsay.test')).toContain(`${addressOf(1)},${spareAddressOf(2)}`);
    expect(logged('n3', 'daemon survived')).toEqual(['false']);
    for (const member of ['n1', 'n3']) expect(logged(member, 'congestion control')).toEqual(['cubic']);
    expect(verdict().congestionControl).toBe('cubic');
  });

  it('gets no SIGTERM from a start script that does not pass it on', async () => {
    const { code, verdict } = await run({ script: 'trap : TERM; node "$0"' }, `${ROLLOUT},same-address`);
    expect(code).toBe(EXIT.invalid);
    expect(verdict().properties).toContainEqual(expect.objectContaining({ name: 'no-crash', verdict: 'invalid' }));
  });

  it('uses the chosen congestion control, and ends as unknown if its messages need multicast that is dropped', async () => {
    const { code, verdict, logged } = await run(
      { multicast: 'messages' },
      `${BROADCASTS} --congestion-control reno`,
      NO_COPIES,
    );
    expect(logged('n1', 'congestion control')).toEqual(['reno']);
    expect(verdict()).toMatchObject({ congestionControl: 'reno', multicastCause: expect.stringContaining(GROUP) });
    expect(code).toBe(EXIT.unknown);
  });

  it('does not start with a congestion control that the kernel lacks', async () => {
    const refusal = { code: EXIT.unavailable, stderr: expect.stringContaining('nonesuch') };
    expect(await run({}, '--congestion-control nonesuch')).toMatchObject(refusal);
  });

  it('fails for lost messages although its mDNS is dropped too', async () => {
    const { code, verdict } = await run({ sendsMdns: true, losesMessages: true }, BROADCASTS, NO_COPIES);
    expect(code).toBe(EXIT.invalid);
    expect(verdict().caveats?.join()).toContain('224.0.0.251:5353');
  });

  it('is told of its dropped multicast if the cluster never forms', async () => {
    const refusal = { code: EXIT.unavailable, stderr: expect.stringContaining(GROUP) };
    expect(await run({ multicast: 'all' }, BROADCASTS, NO_COPIES)).toMatchObject(refusal);
  });
});

describe.skipIf(skipLoudly('a member in a container'))('a member in a container', () => {
  it('has the same names, cubic, and multicast', async () => {
    const engine = await startTestEngine();
    onTestFinished(() => engine.stop());
    const flags = `${BROADCASTS} --cluster docker --docker-host ${engine.host}`;
    const { code, stderr, verdict, logged } = await run({ multicast: 'messages', hasStore: true }, flags);
    expect([EXIT.ok, EXIT.unknown], stderr).toContain(code);
    expect(verdict().multicastCause).toBeUndefined();
    expect(logged('n3', 'identity')).toEqual(['n3,n3,true']);
    expect(logged('n3', 'store resolves')).toEqual(['true']);
    expect(verdict().congestionControl).toBe('cubic');
  });
});

describe.skipIf(skipReason !== undefined)('doctor', () => {
  it('says that the network lacks multicast, and does not blame the adapter', async () => {
    const { root, adapter } = writeAdapter({ multicast: 'messages', survivesCrash: true });
    const args = [programPath('cli.js'), 'doctor', '--system', adapter, '--json'];
    const doctor = await execa(process.execPath, args, { cwd: root, reject: false, env: withoutCopies(root) });
    expect(doctor, doctor.stderr).toMatchObject({ exitCode: EXIT.unknown, stdout: expect.stringContaining(GROUP) });
  });
});
