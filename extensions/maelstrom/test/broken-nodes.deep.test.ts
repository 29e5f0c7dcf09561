/**
 * Thirty Maelstrom programs with one defect each: every run must name the defect in one line. See also
 * flooding-node.deep.test.ts.
 */
// @module-tag slow
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { maskNumbers, rejectionOf } from '../../../harness/cli/wording.testkit.ts';
import { markedProcesses } from '../../../harness/clusters/common/marked-processes.ts';
import { checkNodes, nodesPlan } from './nodes.testkit.ts';

const PROGRAM = fileURLToPath(new URL('../../../harness/test/e2e/broken-node.mjs', import.meta.url));
const MARKER = randomUUID();
process.env.HEARSAY_BROKEN = MARKER;
const run = (kind: string) => checkNodes(`node '${PROGRAM}' '${kind}'`, nodesPlan('broadcast', {}, 2000));

const textWith = (reason: string | RegExp) =>
  typeof reason === 'string' ? expect.stringContaining(reason) : expect.stringMatching(reason);

describe.concurrent('a program that fails to initialize aborts the run with the reason', () => {
  it.concurrent.for<[kind: string, cause: string | RegExp]>([
    ['exits', 'exit code 3'],
    ['throws', 'no such file: config.json'],
    ['is killed', /SIGKILL|exit code 137/],
    ['greets', 'JSON: Hello!'],
    ['writes bytes', 'JSON'],
    ['is silent', '25 s'],
    ['answers init wrongly', '{"type":"init"'],
    ['refuses init', 'not today'],
    ['forgets in_reply_to', '{"type":"init_ok"}'],
    ['takes another name', 'n9'],
    ['has no src', 'src'],
    ['has no dest', 'dest'],
    ['has no body', 'body'],
    ['has no type', '{"in_reply_to":1}'],
    ['writes a list', '[1,2]'],
    ['writes null', 'null'],
    ['has no topology', '--workload g-set'],
  ])('%s', async ([kind, reason], { expect }) => {
    const running = run(kind);
    await expect(running).rejects.toMatchObject({ exitCode: 69, message: textWith(reason) });
    // How a kill is reported depends on the shell.
    if (typeof reason === 'string') expect(maskNumbers(await rejectionOf(running))).toMatchSnapshot();
  });
});

describe.concurrent('a program that fails after init violates a property, with the reason', () => {
  it.concurrent.each([
    ['prints for debugging', 'no-crash', 'not JSON: 3 peers'],
    ['ends without a word', 'no-crash', 'exit code 0'],
    ['throws later', 'no-crash', 'x is not a function'],
    ['sends to nobody', 'no-crash', 'a message to n77, which does not exist'],
    ['hangs', 'no-crash', 'did not respond to a read for 8 s'],
    ['aborts', 'no-crash', 'exit code 134'],
    ['reads no list', 'no-crash', 'invalid responses to read'],
    ['refuses reads', 'no-crash', 'invalid responses to read'],
    ['refuses and does it', 'phantom-values', 'or which was rejected'],
    ['invents', 'phantom-values', 'which no client sent'],
    ['doubles', 'phantom-values', 'more than once at the end'],
    ['keeps all', 'lost-writes', 'never received the value'],
  ])('%s', async (kind, property, reason) => {
    const result = (await run(kind)).get(property);
    // On an overloaded host, a lost value cannot be told from a late one.
    const expected = result?.reason.startsWith(OVERLOADED) ? 'unknown' : 'invalid';
    expect(result?.verdict, JSON.stringify(result)).toBe(expected);
    expect(result?.witness?.summary).toMatch(reason);
  });

  it('never responds: the verdict is unknown', async ({ expect }) => {
    const lost = (await run('never answers')).get('lost-writes');
    expect(lost?.verdict).toBe('unknown');
    expect(lost?.reason).toMatchInlineSnapshot(`"no member acknowledged a value"`);
  });
});

it('leaves no process behind after any of the broken programs', () => {
  expect(markedProcesses(`HEARSAY_BROKEN=${MARKER}`)).toEqual([]);
});
