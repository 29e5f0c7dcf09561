/** The program behind action.yml: `action.js STEP`. It is not a command for users. */

import { installExtensions } from '../domain/model/extension-point.ts';
import { EXTENSIONS } from '../extensions/builtins.ts';
import { preloadSubjects } from '../harness/app/protocol-registry.ts';
import { printBuild } from '../harness/cli/action/identify.ts';
import { gateStep, prepareStep, runStep } from '../harness/cli/action/steps.ts';
import { guardOutput } from '../harness/cli/common/guard-output.ts';
import type { CliIo } from '../harness/cli/common/io.ts';
import { reportError } from '../harness/cli/common/report-error.ts';
import { unknownName } from '../util/errors.ts';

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
