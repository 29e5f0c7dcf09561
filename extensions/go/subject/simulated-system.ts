import { readFileSync } from 'node:fs';
import { basename, isAbsolute } from 'node:path';
import type { OpenCluster } from '../../../domain/model/cluster.ts';
import type { AnySystem, GoSource } from '../../../domain/model/system.ts';
import { isPublished, type SystemBuilds } from '../../../domain/model/systems/go-source.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { adapterInputs, commandInputs } from '../../../harness/app/subjects/identity/build-inputs.ts';
import { sameBuildError } from '../../../harness/app/subjects/new-build.ts';
import { settingsText } from '../../../harness/app/subjects/settings-text.ts';
import type { SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { buildFlags, type OtherBuilds } from '../../../harness/subjects/protocol-sources.ts';
import { UPGRADE_ARROW } from '../../../reports/system-version.ts';
import { invariant, UserError } from '../../../util/errors.ts';
import { resolveGoSource } from '../services/build/go-source.ts';
import { buildNameOf, otherSource } from '../services/build/other-source.ts';

const ANY_PROGRAM = { takesAnyProgram: true };

/** Returns the simulated counterpart of a subject whose members are real processes. Throws a UserError. */
export function simulatedSystem(
  real: SystemSubject,
  spec: string,
  { binary, upgradeTo }: OtherBuilds = {},
): SystemSubject {
  const declared = declaredSource(real, spec);
  const go = binary === undefined ? declared : otherSource(declared, binary, '--binary', ANY_PROGRAM);
  const newGo = upgradeTo === undefined ? undefined : otherSource(go, upgradeTo, '--upgrade-to', ANY_PROGRAM);
  const names = { binary: binary && buildNameOf(go), upgradeTo: newGo && buildNameOf(newGo) };
  if (names.upgradeTo === buildNameOf(go)) throw sameBuildError(names.upgradeTo);
  return withSources(real, { spec, go, newGo }, names);
}

/** The simulator loads one adapter, so this throws a UserError if the two differ. */
export function pairSimulated(real: SystemSubject, old: SystemSubject, next: SystemSubject): SystemSubject {
  const [from, to] = [old.builds, next.builds];
  invariant(from !== undefined && to !== undefined, 'a simulated system has a Go source');
  const textOf = (spec: string): string => (isAbsolute(spec) ? readFileSync(spec, 'utf8') : spec);
  if (textOf(from.spec) !== textOf(to.spec))
    throw new UserError('the simulator cannot upgrade to another adapter', to.spec, 'use --cluster netns or docker');
  return withSources({ ...real, flags: old.flags }, { ...from, newGo: to.go }, { upgradeTo: buildNameOf(to.go) });
}

function withSources(real: SystemSubject, builds: SystemBuilds, names: OtherBuilds): SystemSubject {
  const { only: system } = real;
  const { spec, go, newGo } = builds;
  const version = versionOf(system, builds);
  /** Loading a large program takes seconds, so runs share it. */
  let open: ReturnType<typeof openerOf> | undefined;
  return {
    ...real,
    builds,
    clusters: ['sim'],
    simulation: { isSimulated: true },
    defaults: { ...real.defaults, cluster: 'sim' },
    startMs: undefined,
    flags: [...real.flags, ...buildFlags(names)],
    identity: {
      version: async () => version,
      inputs: (plan) => [
        ...[go, newGo ?? []].flat().map((source) => ({ type: 'service' as const, source })),
        ...commandInputs(system, plan, { isIsolated: true }),
        ...adapterInputs(spec),
      ],
    },
    describe: async (plan) => settingsText(plan, system, version),
    open() {
      open ??= openerOf(system, builds);
      return open;
    },
  };
}

async function openerOf(system: AnySystem, builds: SystemBuilds): Promise<OpenCluster> {
  const { createOpenSimSystem } = await import('../services/system/open-sim-system.ts');
  const { createMemberLog } = await import('../../../harness/subjects/member-log.ts');
  const { makeInterruptible } = await import('../../../harness/app/subjects/interruptible-sim.ts');
  const open = createOpenSimSystem(system, builds, { createLogger: createMemberLog });
  return (options) => makeInterruptible(open(options));
}

/** Returns the adapter's `go`, with absolute paths. */
function declaredSource({ only: { go }, simulation: { whyNot } }: SystemSubject, spec: string): GoSource {
  if (whyNot !== undefined) throw new UserError(whyNot, '--cluster sim', 'use --cluster netns or docker');
  invariant(go !== undefined, 'a system without a Go source cannot be simulated');
  return resolveGoSource(go, spec);
}

/** Returns the import path and the version, or nothing for a directory. */
const partsOf = (name: string): string[] => (isPublished(name) ? name.split('@') : []);

function versionOf({ name }: SystemWith<'simulation'>, { go, newGo }: SystemBuilds): string {
  const short = (path: string): string => partsOf(path)[1]?.replace(/^v/, '') ?? `${basename(path)}/`;
  if (newGo === undefined)
    return `${name} ${isPublished(go.package) ? short(go.package) : `(source: ${short(go.package)})`}`;
  const paths = [go, newGo].map(buildNameOf);
  return (new Set(paths.map(short)).size === 2 ? paths.map(short) : paths).join(UPGRADE_ARROW);
}
