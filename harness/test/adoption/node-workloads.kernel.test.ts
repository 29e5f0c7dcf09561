/** A service whose adapter serves workloads of Maelstrom. */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from './adoption.testkit.ts';

const skipReason = await whySystemCannotRun('node', 'install Node');
const nemesis = useNemesis();

describe.skipIf(skipReason !== undefined).each([
  ['lin-kv', 'primary-adapter.mjs', 'linearizability'],
  ['unique-ids', 'primary-claims.mjs', 'answers'],
])('%s', (workload, adapter, property) => {
  it.each([
    ['one primary', false, 'valid'],
    ['separate states', true, 'invalid'],
  ] as const)('with %s', async (_, isSplit, expected) => {
    const flags = ['--workload', workload, '--time', '4s', '--set', `primary.isSplit=${isSplit}`];
    const { code, output, verdict } = await nemesis(adapter, ...flags);
    expect(code, output).toBe(isSplit ? EXIT.invalid : EXIT.ok);
    expect(verdict().properties.find(({ name }) => name === property)?.verdict).toBe(expected);
  });
});
