/** The negative controls of `doctor` reject adapters that lie about a correct service. */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import { resolveSystem } from '../../app/systems/real-system.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { fixture } from '../../test/adoption/adoption.testkit.ts';
import { runControls } from './run-controls.ts';

const skipReason = await netnsSkipReason('root');
if (skipReason !== undefined) console.error(`SKIPPED: negative controls: ${skipReason}`);

describe.skipIf(skipReason !== undefined)('negative controls', () => {
  it.concurrent.each([
    ['constant-view.mjs', 'views'],
    ['one-reader.mjs', 'reads'],
    ['sender-deliveries.mjs', 'deliveries'],
  ])('%s fails on its %s alone', async (adapter, lie) => {
    const checks = (await runControls(await resolveSystem(fixture(adapter)), () => undefined)) ?? [];
    const failed = checks.filter(({ verdict }) => verdict === 'invalid').map(({ check }) => check.split(' ')[0]);
    expect(new Set(failed), JSON.stringify(checks)).toEqual(new Set([lie]));
  });
});
