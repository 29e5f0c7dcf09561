/** Decides what `init` tests, and prepares an adapter or glue if there is none. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { builtinSystems } from '../../app/subjects/builtin-systems.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { UserError } from '../../model/errors.ts';
import { type ChosenSubject, GO_SCAFFOLD } from '../extension-points.ts';
import { adapterText, type Launch } from './adapter-template.ts';
import { type Containers, chooseContainers } from './containers.ts';
import { packageManager } from './package-manager.ts';
import { directoryWith, explicitPath, nodeEntry, packageDir, projectName } from './project.ts';

export const ADAPTER = './hearsay/adapter.mjs';

export const ownName = (path?: string): string =>
  projectName([...builtinSystems().keys(), ...builtinProtocols().byName.keys()], path);

export interface InitSubject extends ChosenSubject {
  readonly containers?: Containers;
  /** Installs the service's packages, before its build. */
  readonly install?: string;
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
  if ((protocol ?? program) !== undefined) return { options: given };
  const containers = await chooseContainers({ system, ...given }, ownName());
  const options = { system, ...given, ...containers?.options };
  const script = nodeEntry();
  const chosen =
    existsSync(system) || !system.endsWith('.mjs') ? { options } : withAdapter(options, launchOf(given, containers));
  if (containers !== undefined) return { ...chosen, containers };
  // Another revision gets a copy of node_modules, which only npm's lock file can be checked against.
  const { setUp, install } = await packageManager();
  const isNode = script !== undefined && system.endsWith('.mjs') && (image ?? binary) === undefined;
  return isNode && setUp !== undefined ? { ...chosen, install } : chosen;
}

function launchOf(given: Options, containers: Containers | undefined): Launch {
  if (given.image !== undefined || containers?.hasOwnCommand) return { type: 'image' };
  if (given.binary !== undefined) return { type: 'process', program: basename(given.binary) };
  const script = nodeEntry();
  if (script !== undefined) {
    const fromAdapter = (path: string): string => explicitPath(dirname(String(given.system ?? ADAPTER)), path);
    // With Plug'n'Play, Node finds packages only through these.
    const hooks = Object.entries({ '--require': '.pnp.cjs', '--experimental-loader': '.pnp.loader.mjs' }).flatMap(
      ([flag, file]) => {
        const directory = directoryWith(file);
        return directory === undefined ? [] : [[flag, fromAdapter(join(directory, file))] as const];
      },
    );
    return { type: 'node', script: fromAdapter(script), hooks };
  }
  if (given.system !== undefined) return { type: 'process', program: ownName() };
  throw new UserError(
    'init found no Node service here, and needs to know what to test',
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
