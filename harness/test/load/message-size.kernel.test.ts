// @module-tag slow
/** `--message-size` through adapters. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from '../adoption/adoption.testkit.ts';

const skipReason = await whySystemCannotRun('node', 'install Node');
const nemesis = useNemesis();

describe.skipIf(skipReason !== undefined).concurrent('the relay', () => {
  it.for([100, 1000, 50_000])('has the bandwidth of its formula with %i bytes', async (bytes, { expect }) => {
    // The first traffic line may be half without load, and on a busy host it is long.
    const [members, rate, seconds] = [3, 10, 40];
    const flags = ['--workload', 'broadcast', '--rate', `${rate}/s`, '--message-size', `${bytes}B`];
    const { code, output, out, verdict } = await nemesis('../load/adapter.mjs', ...flags, '--time', `${seconds}s`);
    expect(code, output).toBe(EXIT.ok);
    const expected = ((rate * (members - 1)) / members) * (bytes + 25) + 5 * (members - 1);
    expect(Math.abs(Number(verdict().metrics['load/bytes_per_member_second']) / expected - 1)).toBeLessThan(0.05);
    // A broadcast takes one line of the plan and six of the history, whatever its size.
    const stored = statSync(join(out, 'plan.json')).size + statSync(join(out, 'history.jsonl')).size;
    expect(stored).toBeLessThan(seconds * rate * 2000);
  });
});

describe.skipIf(skipReason !== undefined).concurrent('a service for small values', () => {
  const run = async (damage: string) => {
    const flags = ['--workload', 'broadcast,register', '--time', '4s', '--message-size', '200B'];
    const result = await nemesis('damaged-values.mjs', ...flags, '--set', `service.damage=${damage}`);
    return { ...result, property: (wanted: string) => result.verdict().properties.find(({ name }) => name === wanted) };
  };

  it.for([
    ['truncate', 'truncated to 100 of 200 bytes'],
    ['alter', 'altered at byte 101 of 200'],
  ] as const)('is invalid if it does %s large ones', async ([damage, description], { expect }) => {
    const { code, output, property } = await run(damage);
    expect(code, output).toBe(EXIT.invalid);
    for (const name of ['delivery', 'phantom-values']) {
      expect(property(name)?.verdict).toBe('invalid');
      expect(JSON.stringify(property(name)?.witness)).toContain(description);
    }
  });

  it('is unknown with its own error if it rejects large ones', async ({ expect }) => {
    const { code, output, property } = await run('reject');
    expect(code, output).toBe(EXIT.unknown);
    for (const name of ['delivery', 'lost-writes']) expect(property(name)?.reason).toContain('payload exceeds 100');
  });
});
