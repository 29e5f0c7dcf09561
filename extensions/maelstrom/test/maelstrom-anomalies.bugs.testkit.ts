/**
 * Anomalies that make Maelstrom's result invalid, each seeded into a correct program and run in the simulator. The
 * names are those of Maelstrom, Jepsen 0.3.7 and Elle 0.2.2. Anomalies that need exact timing are in
 * workloads/checkers/maelstrom/maelstrom-anomalies.test.ts.
 */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { failuresOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { SeededBug } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { nodesPlan } from './nodes.testkit.ts';
import { checkSource } from './sim-nodes.testkit.ts';

const PROGRAM = new URL('../../../harness/test/e2e/central-node.mjs', import.meta.url);

/**
 * `bug` is the body of a function of `request`, `response` and `count`, which returns a response to send instead, or
 * nothing.
 */
function check(workload: string, bug = '') {
  const source = readFileSync(PROGRAM, 'utf8')
    .replace('/* bug */', bug)
    .replace("'the workload'", JSON.stringify(workload));
  return checkSource(source, nodesPlan(workload, {}, 4000), { patienceMs: 1000, isolation: 'strict-serializable' });
}

const on = (type: string, action: string, condition = 'true'): string =>
  `if (request.type === '${type}' && ${condition}) { ${action} }`;
const UNSUPPORTED = 'return error(10);';
const TIMEOUT = 'return error(0);';

// biome-ignore format: one case per line
const ANOMALIES: readonly (readonly [workload: string, anomaly: string, bug: string, property: string, witness: RegExp])[] = [
  ['echo', 'a wrong payload', on('echo', 'response.echo = 1;', 'count === 3'), 'answers', /echoed 1/],
  ['echo', 'one error', on('echo', UNSUPPORTED, 'count === 3'), 'answers', /did not execute an echo/],
  ['echo', 'one response of another type', on('echo', "response.type = 'echo';", 'count === 3'), 'answers', /unexpected response/],
  ['unique-ids', 'a duplicate', on('generate', 'response.id = 1;', 'count === 3'), 'answers', /returned twice/],
  ['unique-ids', 'a duplicate object', on('generate', 'response.id = count === 1 ? { a: 1, b: 2 } : { b: 2, a: 1 };', 'count < 3'), 'answers', /returned twice/],
  ['unique-ids', 'stats: no generate succeeds', on('generate', UNSUPPORTED), 'answered', /generate requests succeeded/],
  ['broadcast', 'lost', on('broadcast', 'set.pop();', 'count === 3'), 'lost-writes', /acknowledged/],
  ['broadcast', 'lost after a read, never acknowledged', on('broadcast', `setTimeout(() => set.shift(), 1000); ${TIMEOUT}`, 'count === 1'), 'lost-writes', /read the value/],
  ['broadcast', 'stats: no broadcast succeeds', on('broadcast', TIMEOUT), 'answered', /broadcast requests succeeded/],
  ['broadcast', 'stats: reads of another type', on('read', "response.type = 'read';"), 'no-crash', /invalid responses to read/],
  ['g-set', 'lost', on('add', 'set.pop();', 'count === 3'), 'lost-writes', /acknowledged/],
  ['g-set', 'lost after a read, refused', on('add', `setTimeout(() => set.shift(), 1000); ${UNSUPPORTED}`, 'count === 1'), 'lost-writes', /read the value/],
  ['g-counter', 'too low', on('read', 'response.value--;'), 'lost-writes', /additions total/],
  ['g-counter', 'part of an indeterminate add', on('add', `sum--; ${TIMEOUT}`, 'request.delta > 1 && once()'), 'phantom-values', /no combination/],
  ['pn-counter', 'too high', on('read', 'response.value++;'), 'phantom-values', /additions total/],
  ['pn-counter', 'a fraction', on('add', `sum -= 0.5; ${TIMEOUT}`, 'request.delta > 0 && once()'), 'phantom-values', /no combination/],
  ['lin-kv', 'a lost write', on('write', 'store.delete(request.key);', 'count > 5'), 'linearizability', /empty/],
  ['lin-kv', 'a cas that creates its key', on('cas', "return { type: 'cas_ok' };", 'response.code === 20'), 'linearizability', /no client wrote/],
  ['lin-kv', 'stats: no cas succeeds', on('cas', `if (response.code === undefined) store.set(request.key, request.from); ${UNSUPPORTED}`), 'answered', /cas requests succeeded/],
  ['kafka', 'unseen: the end of a log', on('poll', 'for (const key in response.msgs) response.msgs[key] = response.msgs[key].filter(([offset]) => offset < 5);'), 'log', /No poll returned/],
  ['kafka', 'unseen: every poll is empty', on('poll', 'response.msgs = {};'), 'log', /No poll returned/],
  ['kafka', 'inconsistent offsets in the final polls', on('poll', 'for (const key in response.msgs) response.msgs[key].forEach((entry) => entry[0]++);', 'Date.now() - startedAt > 3990'), 'log', /twice|two messages|skipped/],
  ['kafka', 'a message of a log that was not polled', on('poll', 'response.msgs.other = [[0, 1]];', 'count === 3'), 'log', /no client sent/],
  ['kafka', 'stats: malformed polls', on('poll', 'for (const key in response.msgs) response.msgs[key] = [1];'), 'answered', /poll requests succeeded/],
  ['kafka', 'stats: no commit succeeds', on('commit_offsets', UNSUPPORTED), 'answered', /commit requests succeeded/],
  ['kafka', 'stats: malformed committed offsets', on('list_committed_offsets', 'response.offsets = [];'), 'answered', /list-committed requests succeeded/],
  ['txn-rw-register', 'stale reads', on('txn', 'store.clear();', 'count === 20'), 'isolation', /must follow/],
  ['txn-rw-register', 'stats: no txn succeeds', on('txn', TIMEOUT), 'answered', /txn requests succeeded/],
];

export const BUGS: readonly SeededBug[] = ANOMALIES.map(([workload, anomaly, bug, property, witness]) => ({
  flaw: `"${anomaly}" in ${workload}`,
  violates: [property],
  async run(isFlawed) {
    if (!isFlawed) return check(workload);
    const properties = await check(workload, bug);
    const found = properties.find(({ name }) => name === property);
    expect(`${found?.witness?.summary} ${found?.reason}`, `failures: ${failuresOf(properties)}`).toMatch(witness);
    return properties;
  },
}));
