/** A gate does not discard the runs in which a service froze by its own fault, and then pass. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { chartlessCli } from '../../cli/chartless-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { ADAPTER, freezingGate } from './freezing-gate.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-own-stalls-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const cli = chartlessCli(directory);
const whyNot = await whySystemCannotRun('node', 'install Node');
const ONCE = ['--runs', '1'];

describe.skipIf(whyNot)('a service that freezes', () => {
  it('on its own threads misses its SLO, or is unknown if the host stalled too', async () => {
    const flaw = { work: 'spin', in: 'threads', starts: [1] } as const;
    const { exitCode, output, summary, starts } = await freezingGate(cli, directory, flaw, ONCE);
    expect(summary.discarded?.length ?? 0).toBe(starts - 1);
    expect(exitCode, output).toBe(starts === 1 ? EXIT.slo : EXIT.unknown);
  });

  it('by a signal is unknown, also when its stored runs are checked', { tags: ['slow'] }, async () => {
    const { exitCode, output, out, run } = await freezingGate(cli, directory, { work: 'stop', starts: [1] }, ONCE);
    expect(exitCode, output).toBe(EXIT.unknown);
    expect(output).toContain('discarded/run-1.1');
    expect(existsSync(join(out, 'steady/discarded/run-1.1/members/n1.log'))).toBe(true);
    expect((await run('check', join(out, 'steady'), '--system', ADAPTER)).exitCode).toBe(EXIT.unknown);
  });
});
