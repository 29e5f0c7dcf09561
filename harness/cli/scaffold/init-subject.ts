/** Decides what `init` tests, and prepares an adapter or glue if there is none. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { executableOf, fillTemplate, glueFileOf, helpComment } from '../../../extensions/go/scaffold/go-templates.ts';
import { inspect } from '../../../extensions/go/scaffold/new-go.ts';
import { tryProgram } from '../../../extensions/go/scaffold/try-program.ts';
import { isPublished, resolveGoSource } from '../../../extensions/go/services/build/go-source.ts';
import { systems } from '../../../extensions/systems/registry.ts';
import { BUILTIN_PROTOCOLS } from '../../app/protocol-registry.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { UserError } from '../../model/errors.ts';
import { adapterText, type Launch } from './adapter-template.ts';
import { explicitPath, nodeEntry, packageDir, projectName } from './project.ts';
import type { NewFile } from './write-files.ts';

const ADAPTER = './hearsay/adapter.mjs';
const PROTOCOL = './hearsay/protocol.mjs';

export interface ChosenSubject {
  readonly options: Options;
  /** What the user must complete before anything can be measured. */
  readonly scaffold?: { readonly files: readonly NewFile[]; readonly steps: readonly string[] };
}

const ownName = (path?: string): string => projectName([...systems.keys(), ...BUILTIN_PROTOCOLS.byName.keys()], path);

export function chooseInitSubject(given: Options, go: string | undefined): ChosenSubject {
  const { protocol, program, image, binary } = given;
  const system = String(given.system ?? ADAPTER);
  const kinds = Object.entries({ system: given.system, go, protocol, program }).filter(
    ([, value]) => value !== undefined,
  );
  if (kinds.length > 1)
    throw new UserError(
      'init takes one subject',
      kinds.map(([flag]) => `--${flag}`).join(', '),
      'leave the others out',
    );
  if (go !== undefined) return goSubject(given, go);
  if ((protocol ?? program) !== undefined) return { options: given };
  const options = { system, ...given };
  if (existsSync(system) || !system.endsWith('.mjs')) return { options };
  if (image !== undefined) return withAdapter(options, { type: 'image' });
  if (binary !== undefined) return withAdapter(options, { type: 'process', program: basename(binary) });
  const script = nodeEntry();
  if (script !== undefined)
    return withAdapter(options, { type: 'node', script: explicitPath(dirname(system), script) });
  if (given.system !== undefined) return withAdapter(options, { type: 'process', program: ownName() });
  throw new UserError(
    'init found no Node service here, and needs to know what to test',
    undefined,
    `add --go DIR, --image NAME, --binary FILE, --system ${ADAPTER} for any other service, or a built-in one such as --system serf`,
  );
}

function withAdapter(options: Options, launch: Launch): ChosenSubject {
  const path = String(options.system);
  const steps = [
    `edit: ${path}`,
    '  1. PORT and command(): how a member gets its name, address and peers',
    "  2. view(): how to read a member's list of members",
    '  3. bounds: how long detection and convergence may take',
  ];
  return {
    options,
    scaffold: {
      files: [
        {
          path,
          text: adapterText(
            ownName('program' in launch ? launch.program : options.image?.toString()),
            launch,
            `${packageDir()}/docs`,
          ),
        },
      ],
      steps,
    },
  };
}

/** A program gets an adapter, and a library gets glue. */
function goSubject(given: Options, go: string): ChosenSubject {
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
