/**
 * `hearsay new protocol --go` and `hearsay new system --go`: the files that run a user's Go package in the simulator.
 */

import { writeFileSync } from 'node:fs';
import type { GoSource } from '../../../domain/model/system.ts';
import { isPublished } from '../../../domain/model/systems/go-source.ts';
import { formatCommand } from '../../../harness/app/execution/artifacts.ts';
import { paragraphs } from '../../../harness/app/text/terminal-text.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { checkAbsent, writeNewFiles } from '../../../harness/cli/scaffold/write-files.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { inBuildDirectory } from '../services/build/build-service.ts';
import { mainPackages, ownPackage, setUpBuild } from '../services/build/compile-service.ts';
import { resolveGoSource } from '../services/build/go-source.ts';
import { notMainRefusal } from '../services/build/package-refusals.ts';
import { executableOf, fillTemplate, type GoTemplate, glueFileOf, type TemplateValues } from './go-templates.ts';
import { tryProgram } from './try-program.ts';

export function newGoProtocol(name: string, given: string, io: CliIo): void {
  const [file, glue] = [`${name}.mjs`, glueFileOf(name)];
  checkAbsent([file, glue]);
  const { importPath, isMain } = inspect(given, true);
  const values = { name, given, importPath };
  const glueText = fillTemplate(isMain ? 'glue.go' : 'library.go', values);
  writeNewFiles(
    [
      { path: file, text: fillTemplate('protocol.mjs', values) },
      { path: glue, text: glueText },
    ],
    io,
  );
  const exit = tryAndAddHelp('protocol.mjs', values, resolveGoSource({ package: given, glue }, file));
  const steps = isMain
    ? [
        fillInCommand(file, exit),
        `edit: report the members in ${glue}; until then, runs are unknown unless a member crashes`,
      ]
    : [`edit: start the library in ${glue}, and report its members; until then, runs are unknown`];
  io.stdout.write(paragraphs(...steps));
  printNext(io, [`nemesis --protocol ./${file} --kill --time 1m`, `explore --protocol ./${file} --for 1m`]);
}

export function newGoSystem(name: string, given: string, io: CliIo): void {
  const file = `${name}.mjs`;
  checkAbsent([file]);
  const values = { name, given, importPath: inspect(given, false).importPath };
  writeNewFiles([{ path: file, text: fillTemplate('system.mjs', values) }], io);
  const exit = tryAndAddHelp('system.mjs', values, resolveGoSource(given, file));
  io.stdout.write(
    paragraphs(fillInCommand(file, exit), 'edit: set PORT and PATH there to where a member lists its peers'),
  );
  printNext(io, [
    `nemesis --system ./${file} --cluster sim --partition`,
    `explore --system ./${file} --cluster sim --for 1m`,
  ]);
  const install = isPublished(given) ? `go install ${given}` : `go install -C ${shellQuote(given)}`;
  const binary = `"$(go env GOPATH)"/bin/${executableOf(values.importPath)}`;
  io.stdout.write(
    `as real processes: ${install}\nthen: ${formatCommand(`doctor --system ./${file} --binary ${binary}`)}\n`,
  );
}

/** Throws a UserError if `given` is no package, or a library that is not accepted. */
export function inspect(
  given: string,
  acceptsLibrary: boolean,
): { readonly importPath: string; readonly isMain: boolean } {
  const source = { package: given };
  return inBuildDirectory(source, (directory) => {
    const service = setUpBuild(source, directory);
    const own = ownPackage(service);
    const isMain = own?.Name === 'main';
    if (own === undefined || !(isMain || acceptsLibrary)) throw notMainRefusal(given, mainPackages(service));
    return { importPath: own.ImportPath, isMain };
  });
}

/**
 * Builds the program, and adds its flags to the declaration. Returns why it ends without arguments, if it does. The
 * declaration exists by now, because the way out of a refusal is often a change to its `go`.
 */
function tryAndAddHelp(template: GoTemplate, values: TemplateValues, source: GoSource): string | undefined {
  const { help, exit } = tryProgram(values.name, source);
  writeFileSync(`${values.name}.mjs`, fillTemplate(template, { ...values, help }));
  return exit;
}

const fillInCommand = (file: string, exit: string | undefined): string =>
  `edit: fill in command() in ${file}${exit === undefined ? '' : `; without arguments the program ends: ${exit}`}`;

function printNext(io: CliIo, [first, second]: readonly [string, string]): void {
  io.stdout.write(`next: ${formatCommand(first)}\nthen: ${formatCommand(second)}\n`);
}
