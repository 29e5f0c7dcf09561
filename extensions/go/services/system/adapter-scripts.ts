/** Compiles the driver and a custom adapter into scripts, which each run evaluates in a new VM context. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Script } from 'node:vm';
import { programPath } from '../../../../harness/host/program-path.ts';
import { UserError } from '../../../../util/errors.ts';
import { buildScript } from '../../../sandbox/js/bundle.ts';
import { systems } from '../../../systems/registry.ts';

/** Evaluates to this function. */
export type ModuleFunction = (module: { exports: object }, require: (name: string) => unknown) => void;

export interface AdapterScripts {
  readonly driver: Script;
  /** Undefined for a built-in adapter, which is part of the driver. */
  readonly custom: Script | undefined;
}

/** Each read of a global calls from the VM context into Node, which costs more than most of the driver's functions. */
const HOT_GLOBALS = 'Array, Date, Error, JSON, Map, Math, Number, Object, Promise, Set, String, Symbol, process';

function compile(text: string, filename: string): Script {
  const wrapped = `(function (module, require) { const { ${HOT_GLOBALS} } = globalThis; (function (exports) {${text}\n})(module.exports) })`;
  return new Script(wrapped, { filename });
}

/** `spec` is the value of `--system`. Throws a UserError if the adapter cannot be bundled. */
export function compileAdapter(spec: string): AdapterScripts {
  const driver = compile(readFileSync(programPath('sim-driver.cjs'), 'utf8'), 'sim-driver');
  if (systems.has(spec)) return { driver, custom: undefined };
  const meta = { url: pathToFileURL(spec).href, filename: spec, dirname: dirname(spec) };
  const define = Object.fromEntries(
    Object.entries(meta).map(([name, value]) => [`import.meta.${name}`, JSON.stringify(value)]),
  );
  const refusal = (problem: string): UserError =>
    new UserError(`the adapter cannot run in the simulator: ${problem}`, spec, 'change that, or use --cluster netns');
  return { driver, custom: compile(Buffer.from(buildScript(spec, refusal, define)).toString(), 'adapter') };
}
