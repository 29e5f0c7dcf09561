/** The program behind action.yml: `action.js STEP`. It is not a command for users. */

import { preloadSubjects } from '../../app/protocol-registry.ts';
import { EXTENSIONS } from '../../builtins.ts';
import { unknownName } from '../../model/errors.ts';
import { installExtensions } from '../../model/extension-point.ts';
import { guardOutput } from '../common/guard-output.ts';
import type { CliIo } from '../common/io.ts';
import { reportError } from '../common/report-error.ts';
import { printBuild } from './identify.ts';
import { gateStep, prepareStep, runStep } from './steps.ts';

const STEPS: Readonly<Record<string, (io: CliIo, args: readonly string[]) => Promise<number | undefined>>> = {
  prepare: prepareStep,
  run: runStep,
  gate: gateStep,
  identify: printBuild,
};

const { io, exit } = guardOutput();
await installExtensions(EXTENSIONS);
await preloadSubjects();
const [name = '', ...args] = process.argv.slice(2);
const step =
  STEPS[name]?.(io, args) ?? Promise.reject(unknownName('unknown step', name, Object.keys(STEPS), 'see action.yml'));
const code = await step.catch((error: unknown) => reportError(error, io));
exit(code);
