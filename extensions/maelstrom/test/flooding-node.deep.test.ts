/**
 * A program that floods its peers is stopped, and the report says why. In a file of its own, because it starves
 * concurrent runs of CPU.
 */
// @module-tag slow
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { markedProcesses } from '../../../harness/clusters/common/marked-processes.ts';
import { checkNodes, nodesPlan } from './nodes.testkit.ts';

const PROGRAM = fileURLToPath(new URL('../../../harness/test/e2e/broken-node.mjs', import.meta.url));
const MARKER = randomUUID();
process.env.HEARSAY_FLOODING = MARKER;

it('reports a flooding program with the reason, and leaves no process behind', async () => {
  const result = (await checkNodes(`node '${PROGRAM}' floods`, nodesPlan('broadcast', {}, 2000))).get('no-crash');
  expect(result?.verdict, JSON.stringify(result)).toBe('invalid');
  expect(result?.witness?.summary).toMatch(/more than 20000 messages within a second|did not respond to a read/);
  expect(markedProcesses(`HEARSAY_FLOODING=${MARKER}`)).toEqual([]);
});
