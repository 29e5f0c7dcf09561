/**
 * Prints the build that `nemesis` would test, or with `--against` its baseline. Node caches modules, so each build
 * needs a new process.
 */
import { faultsOf } from '../../app/options/fault-options.ts';
import { samplePlan } from '../../app/options/plan-from-options.ts';
import { NEMESIS_OPTIONS } from '../../app/options/run-options.ts';
import { toRunRequest } from '../../app/options/run-request.ts';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { resolveBaseline } from '../../app/subjects/baseline.ts';
import { locateBuild } from '../../app/subjects/build-identity.ts';
import { subjectOfRequest } from '../../app/subjects/request-subject.ts';
import { addFlags } from '../common/add-flags.ts';
import type { CliIo } from '../common/io.ts';
import { createCommand, runCommandLine } from '../common/run-command-line.ts';

export function printBuild(io: CliIo, args: readonly string[]): Promise<number> {
  return runCommandLine(['nemesis', ...args], io, (_, __, protocols = builtinProtocols()) => {
    const program = createCommand(io);
    addFlags(program.command('nemesis'), NEMESIS_OPTIONS).action(async (options) => {
      const given = toRunRequest({ ...options, faults: faultsOf(options) });
      const { subject, request } =
        options.against === undefined
          ? { subject: await subjectOfRequest(given, protocols), request: given }
          : await resolveBaseline(options.against, given, protocols);
      const plan = await samplePlan(subject, request.planning);
      io.stdout.write(`\n${JSON.stringify(await locateBuild(subject, plan))}\n`);
    });
    return program;
  });
}
