/** An adapter object's synchronous functions run in the caller's thread, although the run is in a worker. */

import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { buildSync } from 'esbuild';
import { afterAll, expect, it } from 'vitest';
import type { Claim } from '../../impl/protocol.ts';
import { exportAdapter } from './adapter-bridge.ts';
import { run } from './index.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-bridge-'));
afterAll(() => rmSync(directory, { recursive: true }));
const out = join(directory, 'run');

class Picky {
  readonly name = 'picky';
  readonly program = 'picky-server';
  readonly clientPort = 18_080;
  readonly sizes: number[] = [];
  /** Not part of the contract, and not cloneable. */
  readonly pool = { owner: this, idle: new WeakSet() };

  checkSettings(_: unknown, members: number): string {
    this.sizes.push(members);
    if (members > 4) throw new RangeError('far too many');
    return `${members} members are too few`;
  }

  command() {
    return { args: [] };
  }

  connect(): never {
    throw new Error('no member starts');
  }
}

it('calls methods on the original object and uses their results', async () => {
  const system = new Picky();
  await expect(run({ system, members: 3, out })).rejects.toThrow('3 members are too few');
  expect(system.sizes).toEqual([3]);
  expect(existsSync(out)).toBe(false);
});

it('propagates errors that the methods throw', async () => {
  const error = { name: 'RangeError', message: 'far too many' };
  await expect(run({ system: new Picky(), members: 5, out })).rejects.toMatchObject(error);
});

it("passes a run's evidence to a claim's exemptions", async () => {
  const exemptions: Claim['exemptions'] = (_settings, _conditions, evidence) =>
    evidence.suspicions().map(({ subject }) => ({ why: subject, fromMs: evidence.endMs }));
  const workerData = exportAdapter({ claims: [{ exemptions }] } as never);
  const contents = `
    import { parentPort, workerData } from 'node:worker_threads';
    import { importAdapter } from './adapter-bridge.ts';
    const run = { endMs: 7, suspicions: () => [{ subject: 'n2' }] };
    parentPort.postMessage(importAdapter(workerData).claims[0].exemptions({}, {}, run));`;
  const stdin = { contents, resolveDir: fileURLToPath(new URL('.', import.meta.url)) };
  const [script] = buildSync({ stdin, bundle: true, write: false, platform: 'node' }).outputFiles;
  const worker = new Worker(script?.text ?? '', { eval: true, workerData, transferList: [workerData.port] });
  const [result] = await once(worker, 'message');
  await worker.terminate();
  expect(result).toEqual([{ why: 'n2', fromMs: 7 }]);
});
