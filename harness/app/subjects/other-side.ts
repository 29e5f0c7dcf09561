/** `--against` and `--upgrade-to`: the other side is the command's own, with the parts replaced that the flag names. */

import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { isSystem } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { GoSource } from '../../../domain/model/systems/go-source.ts';
import { UserError } from '../../../util/errors.ts';
import { findBuild } from '../../clusters/requirements.ts';
import { goProtocolsAmong } from '../../clusters/sim/program-environment.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { isProgramSource } from '../declaration-points.ts';
import { isDirectory } from '../execution/files.ts';
import { GO_SERVICES, PROGRAMS } from '../extension-points.ts';
import { loadProtocolFiles } from '../load-custom-protocols.ts';
import { isModule } from '../options/parse-options.ts';
import { isSetting, parseUpgrade, splitParts, type UpgradeRequest } from '../options/parse-upgrade.ts';
import { requestFor } from '../options/plan-from-options.ts';
import { resolveSetting, targetsOf } from '../options/plan-upgrade.ts';
import { readPlanOrRun } from '../options/read-plan-argument.ts';
import type { RunRequest } from '../options/run-request.ts';
import { customProtocolsIn, type ProtocolSet } from '../protocol-registry.ts';
import { loadSystem } from '../systems/load-system.ts';
import { chooseSubject, subjectOf } from './choose-subject.ts';
import { inCheckout, isCheckout, type Side, type SideFlag } from './other-checkout.ts';
import type { Baseline } from './side.ts';
import type { Subject, SystemSubject } from './subject.ts';
import type { SubjectFlags } from './subject-flags.ts';

/** `load` resolves the other side's subject. Rejects with a UserError. */
export async function otherSide(
  values: readonly string[],
  current: CurrentSide,
  load: (request: RunRequest, protocols: ProtocolSet) => Promise<Subject>,
): Promise<Baseline> {
  const { flag, request, protocols } = current;
  const { checkout, modules, program, settings, config, build } = parseReplacements(values, current);
  const { subject: flags, planning } = current.request;
  const takesOwnProgram = flag === '--upgrade-to' && build === undefined && current.hasImpliedBinary === true;
  const named: Side = {
    modules:
      flags.system === undefined ? await replaceModules(current.modules, modules, protocols, flag) : current.modules,
    request: {
      ...request,
      planning: { ...planning, ...(config !== undefined && { config: configPath(config, current) }) },
      subject: {
        ...flags,
        ...(flags.system !== undefined &&
          modules.length > 0 && { system: resolve(atMostOne(modules, 'adapters', flag) ?? '') }),
        ...(takesOwnProgram && { binary: undefined }),
        ...(program !== undefined && { program }),
        ...(build !== undefined && buildFlags(build, current)),
      },
    },
  };
  const side = checkout === undefined ? named : inCheckout(checkout, named, flag);
  const own = takesOwnProgram ? await withOwnProgram(side.request, checkout) : side.request;
  const subject = await load(own, await protocolsOf(side, current));
  const set = withSettings(settings, subject, current);
  return { subject, request: { ...own, planning: { ...own.planning, set } } };
}

/** The other adapter may name another program than the command's own adapter does. */
async function withOwnProgram(request: RunRequest, checkout = '.'): Promise<RunRequest> {
  const { program } = await loadSystem(request.subject.system ?? '');
  const binary = isRelativePath(program) ? resolve(checkout, program) : undefined;
  if (binary !== undefined && !existsSync(binary))
    throw new UserError('the program of --upgrade-to does not exist', binary, 'build it first');
  return { ...request, subject: { ...request.subject, binary } };
}

const isRelativePath = (program: string): boolean => program.includes('/') && !isAbsolute(program);

export interface CurrentSide extends Side {
  /** The flag that names the other side. */
  readonly flag: SideFlag;
  readonly protocols: ProtocolSet;
  /** The stored plan, if the command has one. */
  readonly plan: Plan | undefined;
  /** Members run the local program that the adapter names. */
  readonly hasImpliedBinary?: boolean;
  /** The Go program that members run in the simulator, if any. */
  readonly go: GoSource | undefined;
}

/** Spells out what the command leaves to a plan or an adapter, so that it can be replaced. */
export async function currentSide(request: RunRequest, protocols: ProtocolSet, flag: SideFlag): Promise<CurrentSide> {
  const { subject: flags, planning } = request;
  const given = await chooseSubject({ ...flags, upgradeTo: undefined }, protocols);
  const plan =
    planning.plan === undefined
      ? undefined
      : (await readPlanOrRun(planning.plan, given.registry.catalog, { allowsMasks: true })).plan;
  const { only, builds }: Subject & Pick<SystemSubject, 'builds'> = plan === undefined ? given : subjectOf(plan, given);
  const names = plan?.channels.map(({ protocol }) => protocol) ?? flags.protocol ?? [];
  const go = builds?.go ?? goProtocolsAmong(names, (given.protocols ?? protocols).byName)[0]?.programSource();
  const modules = protocols.sources.spellings ?? protocols.sources.files;
  const side = { request, modules, go, flag, protocols, plan };
  if (only === undefined || !('program' in only)) return side;
  const program = String(only.program);
  const isRelative = isRelativePath(program) && flags.cluster !== 'sim';
  const subject = {
    ...flags,
    system: flags.system ?? only.name,
    binary: flags.binary ?? (isRelative ? program : undefined),
  };
  const hasImpliedBinary = (flags.binary ?? flags.image) === undefined && flags.cluster !== 'sim';
  return { ...side, request: { ...request, subject }, hasImpliedBinary };
}

interface Replacements extends UpgradeRequest {
  readonly checkout: string | undefined;
  /** Protocols or an adapter. */
  readonly modules: readonly string[];
  readonly program?: string | undefined;
}

export const isDir = (text: string): boolean => existsSync(text) && isDirectory(text);

/** A script with `#!` is a program. */
export const isModuleFile = (text: string): boolean =>
  isModule(text) && existsSync(text) && !isDir(text) && !readFileSync(text, 'utf8').startsWith('#!');

function parseReplacements(values: readonly string[], side: CurrentSide): Replacements {
  const { flag } = side;
  const isProgram = side.request.subject.program !== undefined;
  // A shell command may have commas, and may start with NAME=VALUE.
  const isCommand = (text: string): boolean =>
    isProgram && text.trim() !== '' && (!isSetting(text) || /[^,]\s/.test(text));
  let rest = values.flatMap((value) => (isCommand(value) ? [value] : splitParts([value])));
  const take = (isWanted: (text: string) => boolean): string[] => {
    const taken = rest.filter(isWanted);
    rest = rest.filter((text) => !taken.includes(text));
    return taken;
  };
  const checkout = atMostOne(
    take((text) => isDir(text) && isCheckout(text, side)),
    'checkouts',
    flag,
  );
  const useless = rest.find((text) => isDir(text) && !canReplacePart(text, side));
  if (useless !== undefined) {
    const hint = `build it there and give the command relative paths, or name the ${versionNamedBy(flag)} binary, image or module`;
    throw new UserError(`the directory of ${flag} has none of the command's relative paths`, useless, hint);
  }
  const program = atMostOne(take(isCommand), 'programs', flag);
  if (program !== undefined) PROGRAMS.one.check(program, flag);
  const missing = rest.find((text) => /^\.{0,2}\//.test(text) && !text.includes('#') && !existsSync(text));
  if (missing !== undefined) throw new UserError(`${flag} names a file that does not exist`, missing, 'check the path');
  const modules = take(isModuleFile);
  return { checkout, modules, program, ...(rest.length === 0 ? { settings: [] } : parseUpgrade(rest, flag)) };
}

/** Whether a directory can be a program's source, or a system's configuration. */
function canReplacePart(directory: string, { request, go }: CurrentSide): boolean {
  const { system, program, cluster } = request.subject;
  if (go !== undefined && (isProgramSource(directory) || existsSync(resolve(directory, 'go.mod')))) return true;
  if (isProgramSource(directory)) return program !== undefined || (system !== undefined && cluster === 'sim');
  return system !== undefined && !existsSync(resolve(directory, '.git'));
}

function atMostOne(found: readonly string[], what: string, flag: SideFlag): string | undefined {
  if (found.length > 1) throw new UserError(`${flag} names several ${what}`, found.join(', '), 'keep one');
  return found[0];
}

function configPath(config: string, { request: { subject, planning }, flag }: CurrentSide): string {
  if (subject.system === undefined)
    throw new UserError(`a configuration file in ${flag} needs --system`, config, 'pass NAME=VALUE');
  if (planning.plan !== undefined)
    throw new UserError(`${flag} cannot replace the configuration file of a plan`, config, 'pass NAME=VALUE');
  return resolve(config);
}

const IMAGE_HINTS = {
  '--against': 'to compare images, name the new one with --image',
  '--upgrade-to': 'to upgrade to an image, start from one with --image',
};

const versionNamedBy = (flag: SideFlag): string => (flag === '--against' ? 'old' : 'new');

function buildFlags(build: string, { request, go, flag }: CurrentSide): SubjectFlags {
  const { system, image, cluster } = request.subject;
  if (go !== undefined && (system === undefined || go.replacement !== undefined))
    return { binary: GO_SERVICES.one.otherBuild(go, build, flag, { takesAnyProgram: system !== undefined }) };
  if (image !== undefined) {
    if (!/^\.{0,2}\//.test(build)) return { image: build };
    throw new UserError(`with --image, ${flag} needs an image too`, build, 'pass a name such as redis:7');
  }
  if (system === undefined) {
    const hint = `pass NAME=VALUE, your protocol's ${versionNamedBy(flag)} module or another checkout, or add --system NAME`;
    throw new UserError(`${flag} is neither a setting nor an existing module`, build, hint);
  }
  if (cluster === 'sim') return { binary: existsSync(build) ? resolve(build) : build };
  const binary = findBuild(build);
  if (binary !== undefined) return { binary };
  const hint = build.includes(':')
    ? IMAGE_HINTS[flag]
    : 'pass a binary, a configuration file, another checkout, or NAME=VALUE';
  throw new UserError(`${flag} is neither a file nor a program on the PATH`, build, hint);
}

const namesIn = ({ byName }: ProtocolSet): string[] => customProtocolsIn(byName).map(({ name }) => name);

/** Each of `others` replaces the module that defines the protocol of the same name. */
export async function replaceModules(
  current: readonly string[],
  others: readonly string[],
  protocols: ProtocolSet,
  flag: SideFlag = '--against',
): Promise<string[]> {
  const modules = [...current];
  for (const [index, name] of namesIn(await loadProtocolFiles(others)).entries()) {
    const [file = '', replaced] = [others[index], namesIn(protocols).indexOf(name)];
    if (replaced < 0) throw otherNameError(name, file, flag);
    modules[replaced] = resolve(file);
  }
  return modules;
}

function otherNameError(name: string, file: string | undefined, flag: SideFlag): UserError {
  const hint = `pass the ${flag === '--against' ? 'new' : 'old'} version with --protocol ./FILE.mjs, and give both the same name`;
  return new UserError(`${flag} defines ${name}, which is no custom protocol of this run`, file, hint);
}

async function protocolsOf({ modules }: Side, { protocols: current, flag }: CurrentSide): Promise<ProtocolSet> {
  const protocols = await loadProtocolFiles(modules.map((file) => resolve(file)));
  for (const [index, name] of namesIn(protocols).entries())
    if (name !== namesIn(current)[index]) throw otherNameError(name, modules[index], flag);
  return protocols;
}

function withSettings(
  settings: UpgradeRequest['settings'],
  subject: Subject,
  { request: { planning }, plan, flag }: CurrentSide,
): readonly SettingOverride[] | undefined {
  if (settings.length === 0) return planning.set;
  const system = subject.only !== undefined && isSystem(subject.only) ? (true as const) : undefined;
  const channels =
    plan?.channels ??
    requestFor(subject, planning).protocols.map((name) => ({ name, protocol: name, system, settings: {} }));
  const named = settings.map((setting) => {
    const { channel, key } = resolveSetting(setting, targetsOf({ channels }, subject), flag);
    return { protocol: channel.name, key, text: setting.text };
  });
  const isKept = (set: SettingOverride) =>
    !named.some(({ protocol, key }) => protocol === set.protocol && key === set.key);
  return [...(planning.set ?? []).filter(isKept), ...named];
}
