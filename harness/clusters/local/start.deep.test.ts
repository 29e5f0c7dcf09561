/** If a member program never becomes ready, opening the cluster fails promptly and leaves nothing behind. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { antiEntropy } from '../../../impl/anti-entropy/anti-entropy.ts';
import { StartError } from '../../../util/errors.ts';
import { rejectionOf } from '../../cli/wording.testkit.ts';
import { createOpenLocal } from '../../subjects/protocols/open-protocols.ts';
import { childrenOf, deafEvents, planOf } from '../common/context.testkit.ts';

const SILENT = 'process.stdin.resume();';

describe('opening a cluster fails with a member program', () => {
  let directory = '';
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'hearsay-test-'));
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  it.each([
    ['that does not exist', undefined, 'exit code 1'],
    ['that ends at once', 'process.exit(3);', 'exit code 3'],
    ['that is killed', "process.kill(process.pid, 'SIGKILL'); setInterval(() => 0, 1000);", 'SIGKILL'],
    ['that says it cannot', `console.log('{"type":"failed","reason":"no luck"}');`, 'no luck'],
    ['that does not write JSON', "console.log('Hello!'); process.stdin.resume();", 'Hello!'],
    ['that writes JSON that is not a report', "console.log('null'); process.stdin.resume();", 'null'],
    ['that says nothing', SILENT, '1.5 s'],
  ])('%s', async (_, code, reason) => {
    const program = join(directory, 'program.mjs');
    if (code === undefined) rmSync(program, { force: true });
    else writeFileSync(program, code);
    const opening = Promise.resolve(
      createOpenLocal({ program, startDeadlineMs: code === SILENT ? 1500 : 30_000 })({
        plan: planOf(3, 'kv', antiEntropy),
        events: deafEvents,
        directory: undefined,
      }),
    );
    await expect(opening).rejects.toThrow(StartError);
    await expect(opening).rejects.toThrow(reason);
    expect((await rejectionOf(opening)).replace(/\bn\d\b/g, 'n#')).toMatchSnapshot();
    expect(await childrenOf(process.pid)).toEqual([]);
  });

  it('only when no member has become ready for the whole deadline', async () => {
    // Each member becomes ready 1 s after the one before it, and n5 never does.
    const program = join(directory, 'one-by-one.mjs');
    const code = `process.stdin.once('data', (line) => {
      const number = Number(/"n(\\d)"/.exec(line)[1]);
      if (number < 5) setTimeout(console.log, 1000 * number, JSON.stringify({ type: 'ready', port: 1 }));
    });`;
    writeFileSync(program, code);
    const open = createOpenLocal({ program, startDeadlineMs: 3900, startConcurrency: 5 });
    const opening = open({ plan: planOf(5, 'kv', antiEntropy), events: deafEvents, directory: undefined });
    await expect(opening).rejects.toThrow('member n5 did not start');
  });
});
