/** What `init --go` tests. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isPublished } from '../../../domain/model/systems/go-source.ts';
import type { ChosenSubject } from '../../../harness/cli/extension-points.ts';
import { ADAPTER, ownName, withAdapter } from '../../../harness/cli/scaffold/init-subject.ts';
import { explicitPath } from '../../../harness/cli/scaffold/project.ts';
import type { Options } from '../../../harness/gates/suite/proposal/standard-scenarios.ts';
import { UserError } from '../../../util/errors.ts';
import { resolveGoSource } from '../services/build/go-source.ts';
import { executableOf, fillTemplate, glueFileOf, helpComment } from './go-templates.ts';
import { inspect } from './new-go.ts';
import { tryProgram } from './try-program.ts';

const PROTOCOL = './hearsay/protocol.mjs';

/** A program gets an adapter, and a library gets glue. */
export function initSubject(given: Options, go: string): ChosenSubject {
  const cluster = given.cluster ?? ((given.binary ?? given.image) === undefined ? 'sim' : undefined);
  const [asSystem, asProtocol] = [
    { system: ADAPTER, ...given, cluster },
    { protocol: PROTOCOL, ...given, cluster },
  ];
  if (existsSync(ADAPTER)) return { options: asSystem };
  if (existsSync(PROTOCOL)) return { options: asProtocol };
  const name = ownName();
  const { importPath, isMain } = inspect(go, true);
  const source = isPublished(go) ? go : explicitPath(dirname(ADAPTER), go);
  if (isMain) {
    const help = cluster === 'sim' ? helpOf(executableOf(importPath), source) : '';
    return withAdapter(asSystem, { type: 'go', program: executableOf(importPath), source, help });
  }
  const values = { name, given: source, importPath };
  const glue = `./${join(dirname(PROTOCOL), glueFileOf(name))}`;
  const files = [
    { path: PROTOCOL, text: fillTemplate('protocol.mjs', values).replaceAll(`${name}.mjs`, join(PROTOCOL)) },
    { path: glue, text: fillTemplate('library.go', values) },
  ];
  return {
    options: asProtocol,
    scaffold: { files, steps: [`edit: ${go} is a library; start it in ${glue}, and report its members`] },
  };
}

function helpOf(name: string, source: string): string {
  try {
    return helpComment(tryProgram(name, resolveGoSource(source, ADAPTER)).help);
  } catch (error) {
    if (error instanceof UserError)
      error.message += '; to test real processes instead, add --binary FILE and --build COMMAND';
    throw error;
  }
}
