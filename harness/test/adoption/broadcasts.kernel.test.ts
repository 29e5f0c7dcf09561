/** Broadcasts through adapters: by a polled list with a view, and by a callback without one. */
import { describe, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from './adoption.testkit.ts';

const skipReason = await whySystemCannotRun('node', 'install Node');
const nemesis = useNemesis();
const FLAGS = ['--workload', 'broadcast', '--strict', '--time', '4s'];

const namesOf = ({ properties }: RunVerdict, wanted: string): string[] =>
  properties.filter(({ verdict }) => verdict === wanted).map(({ name }) => name);

describe.skipIf(skipReason !== undefined).concurrent('a service that claims reliable broadcast', () => {
  it('is refused if its adapter reports no deliveries', async ({ expect }) => {
    const { code, output } = await nemesis('claims.mjs', ...FLAGS, '--set', 'service.flaw=drop');
    expect(code, output).toBe(EXIT.usage);
    expect(output).toMatch(/cannot check this workload.*onDelivery\(\) or deliveries\(\)/);
  });

  it('is invalid if it forwards nothing', async ({ expect }) => {
    const { code, output, verdict } = await nemesis('deliveries.mjs', ...FLAGS, '--set', 'service.flaw=drop');
    expect(code, output).toBe(EXIT.invalid);
    expect(namesOf(verdict(), 'invalid')).toContain('coverage');
    expect(verdict().properties.find(({ name }) => name === 'broadcast-safety')?.violations).toBeGreaterThan(0);
    expect(verdict().metrics.broadcasts_complete_share).toBe(0);
  });

  it('is valid without the flaw, although its list has the values of other workloads', async ({ expect }) => {
    const { code, output, verdict } = await nemesis('deliveries.mjs', '--strict', '--time', '4s');
    expect(code, output).toBe(EXIT.ok);
    expect(namesOf(verdict(), 'valid')).toEqual(expect.arrayContaining(['delivery', 'coverage', 'broadcast-safety']));
    expect(verdict().metrics.broadcasts_complete_share).toBe(1);
  });
});

describe.skipIf(skipReason !== undefined).concurrent('a bus without views or claims', () => {
  for (const [flaw, violated] of Object.entries({
    drop: ['coverage'],
    duplicate: ['delivery'],
    garble: ['delivery', 'coverage'],
  }))
    it(`fails with the flaw ${flaw}`, { tags: flaw === 'garble' ? [] : ['slow'] }, async ({ expect }) => {
      const { code, output, verdict } = await nemesis('bus-adapter.mjs', '--time', '4s', '--set', `bus.flaw=${flaw}`);
      expect(code, output).toBe(EXIT.invalid);
      expect(namesOf(verdict(), 'invalid')).toEqual(violated);
    });

  it('fails for what it loses to a twin only with --strict', { tags: ['slow'] }, async ({ expect }) => {
    const withTwin = (...flags: string[]) => nemesis('bus-adapter.mjs', '--time', '8s', '--byzantine', '1', ...flags);
    const [plain, strict] = await Promise.all([withTwin(), withTwin('--strict')]);
    expect(plain.code, plain.output).toBe(EXIT.ok);
    expect(namesOf(strict.verdict(), 'invalid'), strict.output).toContain('broadcast-safety');
  });

  it('may lose messages during faults', { tags: ['slow'] }, async ({ expect }) => {
    const { code, output, verdict } = await nemesis('bus-adapter.mjs', '--time', '8s', '--partition', '--kill');
    expect(code, output).toBe(EXIT.ok);
    expect(verdict().metrics.broadcasts_missing).toBeGreaterThan(0);
  });
});

for (const [system, program] of Object.entries({ serf: 'serf', redis: 'redis-server', consul: 'consul' })) {
  const isMissing = (await whySystemCannotRun(program, `install ${program}`)) !== undefined;
  it.skipIf(isMissing).concurrent(`${system} delivers its broadcasts`, { tags: ['slow'] }, async ({ expect }) => {
    const { code, output, verdict } = await nemesis(
      system,
      '--workload',
      'broadcast',
      '--members',
      '3',
      '--time',
      '4s',
    );
    expect(code, output).toBe(EXIT.ok);
    expect(namesOf(verdict(), 'valid')).toEqual(expect.arrayContaining(['delivery', 'coverage']));
  });
}
