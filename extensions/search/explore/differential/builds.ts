/** The two builds of a differential search: how flags name them, and how a thread loads them. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Upgradable } from '../../../../domain/model/plans/upgrade.ts';
import type { GoSource } from '../../../../domain/model/system.ts';
import { loadProtocolFiles } from '../../../../harness/app/load-custom-protocols.ts';
import { isModule } from '../../../../harness/app/options/parse-options.ts';
import { customProtocolsIn, type ProtocolSet } from '../../../../harness/app/protocol-registry.ts';
import { replaceModules } from '../../../../harness/app/subjects/other-side.ts';
import { goProtocolsAmong } from '../../../../harness/clusters/sim/program-environment.ts';
import { prepareLibraries } from '../../../../harness/gates/runner/threads.ts';
import type { AnyProtocol } from '../../../../impl/protocol.ts';
import { SEARCHED_NEMESES } from '../../../../nemesis/registry.ts';
import { invariant, UserError } from '../../../../util/errors.ts';
import { buildNameOf, otherSource } from '../../../go/services/build/other-source.ts';
import { withBuild } from '../../../go/services/other-builds.ts';
import { withGoBuilds } from '../../../go/subject/go-builds.ts';
import type { PlanMaker } from '../../differential/directed/make-plan.ts';
import type { Sides } from '../../differential/pair.ts';
import type { PairDependencies } from '../../differential/run-pair.ts';
import { generateTrial } from '../../generate/generate-trial.ts';
import type { SearchedSystem, TrialSpace } from '../../generate/trial-space.ts';
import { SystemTrials } from '../systems/system-trials.ts';

const FLAG = '--against';

export interface Build {
  /** The Go source or the module that differs between the sides. */
  readonly name: string;
  /** The value of `--binary`, and the custom protocols. */
  readonly binary?: string | undefined;
  readonly files: readonly string[];
}

export interface ComparisonTask {
  readonly builds: Sides<Build>;
  readonly space: TrialSpace;
  readonly seed: string;
}

const goBuild = (name: string, files: readonly string[] = []): Build => ({ name, binary: name, files });

/** Rejects with a UserError. */
export async function systemBuilds(against: string, system: SearchedSystem): Promise<Sides<Build>> {
  const go = (await SystemTrials.load(system)).subject.builds?.go;
  invariant(go !== undefined, 'a simulated system has Go source');
  const old = otherSource(go, against, FLAG, { takesAnyProgram: true });
  return { old: goBuild(buildNameOf(old)), new: goBuild(buildNameOf(go)) };
}

/** `current` has the new build. Rejects with a UserError. */
export async function protocolBuilds(
  against: string,
  names: readonly string[],
  current: ProtocolSet,
): Promise<Sides<Build>> {
  const { files, builds } = current.sources;
  if (!isModule(against)) {
    const [protocol] = goProtocolsAmong(names, current.byName);
    const hint = "add --protocol memberlist or --system NAME --cluster sim, or pass your protocol's old module";
    if (protocol === undefined) throw new UserError(`${FLAG} needs a Go subject or a module`, against, hint);
    const old = withBuild(protocol, against, FLAG).programSource();
    return { old: goBuild(buildNameOf(old), files), new: goBuild(buildNameOf(protocol.programSource()), files) };
  }
  if (!existsSync(against)) throw new UserError(`${FLAG} names a file that does not exist`, against, 'check the path');
  if (builds?.binary !== undefined)
    throw new UserError(`with --binary, ${FLAG} needs Go source too`, against, 'pass a checkout or a version');
  const [name, oldFiles] = [resolve(against), await replaceModules(files, [against], current)];
  const index = oldFiles.indexOf(name);
  if (!names.includes(customProtocolsIn(current.byName)[index]?.name ?? ''))
    throw new UserError(`${FLAG} defines a protocol that is not searched`, against, 'add it to --protocol');
  return { old: { name, files: oldFiles }, new: { name: resolve(files[index] ?? ''), files } };
}

export async function protocolsOf({ files, binary }: Build, names: readonly string[]): Promise<ProtocolSet> {
  return withGoBuilds(await loadProtocolFiles(files), { protocols: names, binary });
}

export interface LoadedBuilds
  extends Omit<PairDependencies, 'go'>,
    Pick<PlanMaker, 'catalog' | 'changed' | 'generate'> {
  readonly sources: Sides<GoSource> | undefined;
  /** Loads the programs, which a trial would do otherwise. Throws a UserError. */
  prepare(): void;
}

const bothOf = (old: GoSource | undefined, next: GoSource | undefined) => old && next && { old, new: next };

/** Plans are generated for the old build. Rejects with a UserError. */
export async function loadBuilds(
  builds: Sides<Build>,
  { protocols: names, system }: TrialSpace,
): Promise<LoadedBuilds> {
  const changed = builds.old.name === builds.new.name ? [] : names;
  if (system !== undefined) {
    const load = ({ binary }: Build, upgradeTo?: readonly string[]) =>
      SystemTrials.load({ ...system, binary, upgradeTo });
    const [old, next] = [await load(builds.old), await load(builds.new)];
    const mixed = changed.length === 0 ? next : await load(builds.old, [builds.new.name]);
    return {
      sources: bothOf(old.subject.builds?.go, next.subject.builds?.go),
      // Without versions in its plan, the mixed side runs the old build, which need not be loaded again.
      old: mixed.deps,
      new: next.deps,
      mixed: mixed.deps,
      changed,
      catalog: old.subject.registry.catalog,
      generate: old.generate.bind(old),
      prepare: () => [mixed, next].map((each) => each.prepare()),
    };
  }
  const [old, next] = [await protocolsOf(builds.old, names), await protocolsOf(builds.new, names)];
  const replaced: readonly AnyProtocol[] =
    builds.old.binary === undefined
      ? customProtocolsIn(old.byName).filter((_, index) => builds.old.files[index] === builds.old.name)
      : goProtocolsAmong(names, old.byName);
  const protocols = new Map<string, Upgradable<AnyProtocol>>(old.byName);
  for (const each of replaced) protocols.set(each.name, { ...each, newVersion: next.byName.get(each.name) });
  const sourceOf = ({ byName }: ProtocolSet) => goProtocolsAmong(names, byName)[0]?.programSource();
  return {
    sources: bothOf(sourceOf(old), sourceOf(next)),
    old: old.analyzerDeps,
    new: next.analyzerDeps,
    mixed: { ...old.analyzerDeps, protocols },
    changed: changed.filter((name) => replaced.some((each) => each.name === name)),
    catalog: old.catalog,
    generate: (space, seed) => generateTrial(space, seed, old.catalog, SEARCHED_NEMESES),
    prepare: () => [old, next].map(({ catalog }) => prepareLibraries(names, catalog.protocols)),
  };
}
