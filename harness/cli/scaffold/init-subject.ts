/** Decides what `init` tests, and prepares an adapter or glue if there is none. */

import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { readText } from '../../app/execution/files.ts';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { builtinSystems } from '../../app/subjects/builtin-systems.ts';
import { isProgram } from '../../clusters/requirements.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { type ChosenSubject, GO_SCAFFOLD } from '../extension-points.ts';
import { adapterText, type Launch } from './adapter-template.ts';
import { type Containers, chooseContainers } from './containers.ts';
import { buildOf, jvmBuild, otherEntry, pythonBuild, VENV_PYTHON } from './find-build.ts';
import { packageManager } from './package-manager.ts';
import { directoryWith, explicitPath, ignoredProblem, nodeEntry, packageDir, projectName } from './project.ts';

export const ADAPTER = './hearsay/adapter.mjs';

export const ownName = (path?: string): string =>
  projectName([...builtinSystems().keys(), ...builtinProtocols().byName.keys()], path);

export interface InitSubject extends ChosenSubject {
  readonly containers?: Containers;
  /** Installs the service's packages, before its build. */
  readonly install?: string;
  /** The project's own build step. */
  readonly build?: string | undefined;
}

export async function chooseInitSubject(given: Options, go: string | undefined): Promise<InitSubject> {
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
  if (go !== undefined) return (await GO_SCAFFOLD.loadOne()).initSubject(given, go);
  if ((protocol ?? program) !== undefined) {
    // A build has nothing to do with a source file that runs as it is.
    const file =
      String(protocol ?? program)
        .split(' ')
        .at(-1) ?? '';
    return { options: given, build: (await ignoredProblem(file)) && (await buildOf(file)) };
  }
  const isOwn = system.endsWith('.mjs') && image === undefined;
  // A jar or a script is an argument of the adapter's command, and not its program.
  const isScript =
    isOwn && binary !== undefined && SCRIPT.test(binary) && (binary.endsWith('.jar') || !isProgram(binary));
  const { binary: _, ...withoutBinary } = given;
  const rest = { system, ...(isScript ? withoutBinary : given) };
  const containers = await chooseContainers(rest, ownName());
  const options = { ...rest, ...containers?.options };
  const entry = binary ?? (isOwn ? entryOf(system) : undefined);
  const chosen =
    existsSync(system) || !system.endsWith('.mjs')
      ? { options }
      : withAdapter(options, launchOf(isScript ? withoutBinary : given, entry, containers));
  const build = entry === undefined || options.image !== undefined ? undefined : await buildOf(entry);
  if (containers !== undefined) return { ...chosen, containers, build };
  // Another revision gets a copy of node_modules, which only npm's lock file can be checked against.
  const { setUp, install } = await packageManager();
  const isNode = isOwn && options.binary === undefined && nodeEntry() !== undefined;
  return { ...chosen, build, ...(isNode && setUp !== undefined && { install }) };
}

const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];
const SCRIPT = /\.(jar|py|[cm]?[jt]s)$/;

/** Returns the file that members run: one that an existing adapter names, or else the project's entry point. */
function entryOf(adapter: string): string | undefined {
  if (!existsSync(adapter)) return jvmBuild() === undefined ? (nodeEntry() ?? otherEntry()) : otherEntry();
  const named = readText(adapter, 'the adapter').match(/(?<=new URL\(\s*['"])\.[^'"]+/g) ?? [];
  const files = named.map((path) => `./${relative('.', join(dirname(adapter), path))}`);
  // A Python script needs no build unless the adapter runs it in the project's environment.
  return files.find((file) => /\.(jar|[cm]?[jt]s)$|\/(bin|target)\//.test(file)) ?? nodeEntry();
}

function launchOf(given: Options, entry: string | undefined, containers: Containers | undefined): Launch {
  if (given.image !== undefined || containers?.hasOwnCommand) return { type: 'image' };
  if (given.binary !== undefined) return { type: 'process', program: basename(given.binary) };
  if (entry !== undefined) {
    const fromAdapter = (path: string): string => explicitPath(dirname(String(given.system ?? ADAPTER)), path);
    const launch = { type: 'script', script: fromAdapter(entry) } as const;
    if (entry.endsWith('.jar')) return { ...launch, interpreter: 'java' };
    if (/\.py$|^\.venv\//.test(entry))
      return { ...launch, interpreter: pythonBuild() === undefined ? 'python3' : fromAdapter(VENV_PYTHON) };
    // With Plug'n'Play, Node finds packages only through these.
    const hooks = Object.entries({ '--require': '.pnp.cjs', '--experimental-loader': '.pnp.loader.mjs' }).flatMap(
      ([flag, file]) => {
        const directory = directoryWith(file);
        return directory === undefined ? [] : [[flag, fromAdapter(join(directory, file))] as const];
      },
    );
    return { ...launch, interpreter: 'node', hooks };
  }
  if (given.system !== undefined) return { type: 'process', program: ownName() };
  if (jvmBuild() !== undefined)
    throw new UserError('init found no jar here', undefined, `add --binary FILE.jar, or first run ${jvmBuild()}`);
  const compose = COMPOSE_FILES.find((file) => existsSync(file));
  if (compose !== undefined)
    throw new UserError(
      `init found ${compose}, and needs to know which of its images to test`,
      undefined,
      'add --image NAME, with --build "docker compose build" if the file builds it; to test its running containers, see docs/extensions/deployments.md',
    );
  throw new UserError(
    'init found no Node, JVM or Python service here, and needs to know what to test',
    undefined,
    `add --go DIR, --image NAME, --binary FILE, --system ${ADAPTER} for any other service, or a built-in one such as --system serf`,
  );
}

export function withAdapter(options: Options, launch: Launch): ChosenSubject {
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
