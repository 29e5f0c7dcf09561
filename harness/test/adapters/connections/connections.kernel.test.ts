/** TCP faults through a custom adapter: each mode finds its seeded bug, and the correct service passes all of them. */
// @module-tag slow
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { wasAffected } from '../../../../domain/model/recorded/connections.ts';
import { SystemTestRunner } from '../../../adapters/driver/system-runs.testkit.ts';
import { skipLoudly, startTestEngine } from '../../../clusters/docker/engine.testkit.ts';
import { netnsSkipReason } from '../../../clusters/netns/requirements.testkit.ts';

const ADAPTER = fileURLToPath(new URL('adapter.mjs', import.meta.url));

async function run(...flags: readonly string[]) {
  const runs = await SystemTestRunner.create();
  onTestFinished(() => runs.end());
  return runs.run('--system', ADAPTER, ...flags);
}

async function expectRecovery(...flags: readonly string[]): Promise<void> {
  const { verdictOf, lines } = await run('--tcp-fault', 'permanent', ...flags);
  expect(['fault-effect', 'convergence'].map(verdictOf)).toEqual(['valid', 'valid']);
  const connections = lines.flatMap((line) => (line.type === 'hosts' ? (line.connections ?? []) : []));
  expect(new Set(connections.filter(wasAffected).map(({ fault }) => fault)).size).toBe(5);
  expect(new Set(connections.map(({ port }) => port))).toEqual(new Set([7000]));
}

describe.skipIf((await netnsSkipReason('root')) !== undefined)('TCP faults', () => {
  it('leave a correct service valid', () => expectRecovery());

  it.skipIf(skipLoudly('TCP faults in containers'))('work in containers that restart', async () => {
    const engine = await startTestEngine();
    onTestFinished(() => engine.stop());
    const where = ['--cluster', 'docker', '--docker-host', engine.host];
    await expectRecovery(...where, '--members', '4', '--kill', 'n2', '--time', '12s', '--fault-for', '4s');
  });

  for (const [flaw, modes] of [
    ['no-redial', 'reset'],
    ['no-read-deadline', 'silence,permanent'],
    ['no-handshake-timeout', 'handshake,permanent'],
    ['no-connect-timeout', 'syn,permanent'],
  ] as const)
    it(`find ${flaw} with ${modes}`, async () => {
      const { verdictOf } = await run('--tcp-fault', modes, '--set', `dialer.flaw=${flaw}`);
      expect(verdictOf('convergence')).toBe('invalid');
    });

  it('find no-handshake-retry with flap', async () => {
    const { verdictOf } = await run(
      '--tcp-fault',
      'flap',
      '--fault-for',
      '12s',
      '--time',
      '14s',
      '--set',
      'dialer.flaw=no-handshake-retry',
    );
    expect(verdictOf('convergence')).toBe('invalid');
  });

  it("allow for TCP's backoff, even if that is longer than the bound", async () => {
    // Retransmissions come about 13 and 26 s after the first attempt.
    const window = ['--time', '17s', '--fault-for', '15s'];
    const { verdictOf } = await run('--tcp-fault', 'silence', '--set', 'dialer.flaw=no-read-deadline', ...window);
    expect(verdictOf('convergence')).toBe('valid');
    expect(verdictOf('refutation')).not.toBe('invalid');
  });
});
