/** Correct programs with unusual behaviour that Maelstrom allows must all be valid. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { checkNodes, nodesPlan } from './nodes.testkit.ts';

const PROGRAM = fileURLToPath(new URL('../../../harness/test/e2e/unusual-node.mjs', import.meta.url));

it.concurrent.each([
  ['broadcast', 'needs the number id'],
  ['broadcast', 'lists nothing as null'],
  ['broadcast', 'passes requests on'],
  ['broadcast', 'speaks unasked'],
  ['broadcast', 'has errors of its own'],
  ['broadcast', 'cannot read at first'],
  ['broadcast', 'leaves a read unanswered'],
  ['broadcast', 'waits for a key in seq-kv'],
  ['unique-ids', 'makes ids from names of clients'],
])('%s: accepts a program that %s', async (workload, kind) => {
  const found = await checkNodes(`node '${PROGRAM}' '${kind}'`, nodesPlan(workload, {}, 2000));
  for (const [name, { verdict, reason, witness }] of found) {
    expect(verdict, `${name}: ${reason} ${witness?.summary}`).not.toBe('invalid');
  }
  expect(found.get(workload === 'broadcast' ? 'phantom-values' : 'answers')?.verdict).toBe('valid');
});

const LARGE_NUMBERS = fileURLToPath(new URL('../../../harness/test/e2e/large-numbers-node.mjs', import.meta.url));

it.concurrent.each([
  ['broadcast', 'convergence', 'valid', ''],
  ['kafka', 'log', 'valid', ''],
  ['kafka', 'log', 'invalid', 'skips'],
])('%s with 64-bit numbers: %s is %s', async (workload, property, verdict, bug) => {
  const found = await checkNodes(`node '${LARGE_NUMBERS}' ${bug}`, nodesPlan(workload, {}, 4000));
  expect(found.get(property)?.verdict, found.get(property)?.reason).toBe(verdict);
  if (bug !== '') expect(found.get(property)?.witness?.summary).toContain(`at offset ${2n ** 62n},`);
});
