import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { EventQueue } from '../../../../util/event-queue.ts';
import { userErrorMessage } from '../../../../util/user-error.testkit.ts';
import { systems } from '../../../systems/registry.ts';
import { AdapterSandbox } from './adapter-sandbox.ts';
import { compileAdapter } from './adapter-scripts.ts';
import { SIMULATED_SYSTEMS } from './guest/main.ts';
import type { Dial } from './http-client.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-adapter-'));
afterAll(() => rmSync(root, { recursive: true }));
writeFileSync(join(root, 'port.txt'), '8080');

/** By path. Any other request gets no response. */
const RESPONSES: Record<string, string> = {
  '/json': 'HTTP/1.1 200 OK\r\nX-Id: 7\r\nContent-Length: 7\r\n\r\n{"a":1}',
  '/moved': 'HTTP/1.1 307 Temporary Redirect\r\nLocation: /json\r\nContent-Length: 0\r\n\r\n',
};

/** Runs an adapter whose first `view` executes `body`, for a virtual minute. */
function simulate(body: string, { imports = '', seed = 's' } = {}) {
  const path = join(root, 'adapter.mjs');
  const view = `async view() { ${body}; return new Promise(() => {}); }`;
  writeFileSync(path, `${imports}\nexport default { name: 'toy', connect: () => ({ ${view}, close() {} }) };`);
  const queue = new EventQueue<() => void>();
  let now = 0;
  const clock = { now: () => now, at: (time: number, callback: () => void) => queue.push(time, callback) };
  const dial: Dial = (_host, port, events) => {
    if (port !== 8080) clock.at(now, () => events.closed('ECONNREFUSED'));
    const write = (bytes: Uint8Array): void => {
      const response = RESPONSES[String(bytes).split(' ')[1] ?? ''];
      if (response !== undefined) clock.at(now + 1e6, () => events.data(Buffer.from(response)));
    };
    return { write, close: () => undefined };
  };
  const [printed, reports] = [[] as string[], [] as object[]];
  const sandbox = new AdapterSandbox({
    system: 'toy',
    scripts: compileAdapter(path),
    seed,
    clock,
    dial,
    onReport: (report) => reports.push(report),
    print: (text) => text.startsWith('cannot read') || printed.push(text.trimEnd()),
  });
  const member = { name: 'n1', place: 0, address: '10.0.0.1', others: [], settings: {}, isBack: false };
  sandbox.send({ boot: 'b', member });
  while (queue.nextTime < 60e9) {
    now = queue.nextTime;
    queue.pop()?.();
  }
  return { printed, reports };
}

test('time is virtual, and randomness and module state belong to the run', () => {
  const imports = "import { setTimeout as delay } from 'node:timers/promises'; let calls = 0;";
  const body = `const start = Date.now(); await delay(30_000);
    console.log(Date.now() - start, ++calls); console.log(Math.random(), crypto.randomUUID(), new Date())`;
  const [first, second, other] = ['a', 'a', 'b'].map((seed) => simulate(body, { imports, seed }).printed);
  expect(first?.[0]).toBe('30000 1');
  expect(second).toEqual(first);
  expect(other?.[1]).not.toBe(first?.[1]);
});

test('fetch follows redirects, and fails as in Node', () => {
  const imports = `import { readFileSync } from 'node:fs';
    const base = 'http://10.0.0.1:' + readFileSync(new URL('./port.txt', import.meta.url), 'utf8');`;
  const body = `const response = await fetch(base + '/moved');
    console.log(response.ok, response.url, response.headers.get('X-ID'), await response.json());
    await fetch('http://10.0.0.1:9/').catch((error) => console.log(error.message, error.cause.code));
    const start = performance.now();
    await fetch(base + '/never', { signal: AbortSignal.timeout(500) })
      .catch((error) => console.log(error.name, performance.now() - start))`;
  expect(simulate(body, { imports }).printed).toEqual([
    'true http://10.0.0.1:8080/json 7 { a: 1 }',
    'fetch failed ECONNREFUSED',
    'TimeoutError 500',
  ]);
});

test('requests that follow each other reach the server in different milliseconds', () => {
  const body = `const start = Date.now(); await fetch('http://10.0.0.1:9/').catch(() => {});
    console.log(Date.now() - start)`;
  expect(simulate(body).printed).toEqual(['1']);
});

test.each([
  ['node:net', "import { connect } from 'node:net';", 'connect(8080, "10.0.0.1")'],
  ['node:http', '', "(await import('node:http')).get('http://10.0.0.1:8080/')"],
  [
    'writeFileSync of node:fs',
    "import * as fs from 'node:fs';",
    `fs.writeFileSync(${JSON.stringify(join(root, 'x'))}, '')`,
  ],
  ['https', '', "await fetch('https://10.0.0.1:8080/')"],
  ['a response as a stream', '', "(await fetch('http://10.0.0.1:8080/json')).body.getReader()"],
])('an adapter that uses %s is refused, even if it catches the error', (feature, imports, call) => {
  const message = userErrorMessage(() => simulate(`try { ${call} } catch {}`, { imports }));
  expect(message).toContain(`toy: the adapter uses ${feature}, but the simulator offers only fetch over plain HTTP`);
});

test('an adapter may import what only its command uses', () => {
  const imports = "import { execFileSync } from 'node:child_process'; export const run = () => execFileSync('true');";
  expect(simulate("console.log('read')", { imports }).printed).toEqual(['read']);
});

test('an adapter that cannot be bundled is refused', () => {
  expect(userErrorMessage(() => simulate('', { imports: 'await 1;' }))).toMatch(/in the simulator: Top-level await/);
});

test.each([
  "setTimeout(() => { throw new Error('lost') }, 10)",
  "void (async () => { await null; throw new Error('lost') })()",
])('an error that the adapter does not handle is its problem: %s', (body) => {
  expect(simulate(body).reports[0]).toMatchObject({
    adapterProblem: { what: "the adapter's connection failed: lost" },
  });
});

test('the driver in the simulator has each built-in adapter that has a Go source', () => {
  expect(SIMULATED_SYSTEMS).toEqual([...systems.values()].filter(({ go }) => go !== undefined));
});
