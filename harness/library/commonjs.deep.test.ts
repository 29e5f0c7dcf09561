/** `require('hearsay')` under the restrictions of Jest's default configuration, without depending on Jest. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type Context, compileFunction, createContext, runInContext } from 'node:vm';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../clusters/common/context.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-commonjs-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** Like Jest, evaluates every file as CommonJS in a separate realm, where `import` syntax and `import()` both fail. */
function requireIn(context: Context, parent: string, specifier: string): unknown {
  const nodeRequire = createRequire(parent);
  if (isBuiltin(specifier)) return nodeRequire(specifier);
  const filename = nodeRequire.resolve(specifier);
  const module = { exports: {} };
  const parameters = ['module', 'exports', 'require', '__filename', '__dirname'];
  const evaluate = compileFunction(readFileSync(filename, 'utf8'), parameters, { filename, parsingContext: context });
  evaluate(module, module.exports, (name: string) => requireIn(context, filename, name), filename, dirname(filename));
  return module.exports;
}

it("runs a custom ES module protocol, and returns results and errors in the test's realm", async () => {
  const context = createContext({ process, URL });
  const { run } = requireIn(context, join(ROOT, 'package.json'), 'hearsay') as typeof import('./index.ts');
  const protocol = join(ROOT, 'examples/my-protocol.mjs');
  const result = await run({ protocol, cluster: 'sim', time: '2s', seed: 'a', out: join(directory, 'run') });
  expect(result.verdict, result.report).toBe('valid');
  expect(result.properties).toBeInstanceOf(runInContext('Array', context));
  await expect(run({ members: 0 })).rejects.toBeInstanceOf(runInContext('Error', context));
});
