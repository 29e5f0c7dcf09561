/** Decides what `init` tests, and prepares an adapter or glue if there is none. */
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { builtinSystems } from '../../app/subjects/builtin-systems.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { UserError } from '../../model/errors.ts';
import { type ChosenSubject, GO_SCAFFOLD } from '../extension-points.ts';
import { adapterText, type Launch } from './adapter-template.ts';
import { explicitPath, nodeEntry, packageDir, projectName } from './project.ts';

export const ADAPTER = './hearsay/adapter.mjs';

export const ownName = (path?: string): string =>
  projectName([...builtinSystems().keys(), ...builtinProtocols().byName.keys()], path);

export async function chooseInitSubject(given: Options, go: string | undefined): Promise<ChosenSubject> {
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
