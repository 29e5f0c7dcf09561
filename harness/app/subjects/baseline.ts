/** `--against`: the old side of a comparison is the new side with the parts replaced that the flag names. */

import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { findProgram } from '../../clusters/requirements.ts';
import { goProtocolsAmong } from '../../clusters/sim/program-environment.ts';
import { UserError } from '../../model/errors.ts';
import type { GoSource } from '../../model/systems/go-source.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { isProgramSource } from '../declaration-points.ts';
import { isDirectory } from '../execution/files.ts';
import { GO_SERVICES, PROGRAMS } from '../extension-points.ts';
import { loadProtocolFiles } from '../load-custom-protocols.ts';
import { isModule } from '../options/parse-options.ts';
import { isSetting, parseUpgrade, splitParts, type UpgradeRequest } from '../options/parse-upgrade.ts';
import { planRuns, samplePlan } from '../options/plan-from-options.ts';
import { resolveSetting, targetsOf } from '../options/plan-upgrade.ts';
import type { RunRequest } from '../options/run-request.ts';
import { customProtocolsIn, type ProtocolSet } from '../protocol-registry.ts';
import { chooseSubject, subjectOf } from './choose-subject.ts';
import { inCheckout, isCheckout, type Side } from './other-checkout.ts';
import type { Baseline } from './side.ts';
import type { Subject, SystemSubject } from './subject.ts';
import type { SubjectFlags } from './subject-flags.ts';

const FLAG = '--against';

export type { Baseline };

/** `request` and `protocols` are those of the new side. Rejects with a UserError. */
export async function resolveBaseline(
  against: readonly string[],
  request: RunRequest,
  protocols: ProtocolSet,
): Promise<Baseline> {
  const current = await currentSide(request, protocols);
  const { checkout, modules, program, settings, config, build } = parseAgainst(against, current);
  const { subject: flags, planning } = current.request;
  const named: Side = {
    modules: flags.system === undefined ? await replaceModules(current.modules, modules, protocols) : current.modules,
    request: {
      ...request,
      planning: { ...planning, ...(config !== undefined && { config: configPath(config, current.request) }) },
      subject: {
        ...flags,
        ...(flags.system !== undefined &&
          modules.length > 0 && { system: resolve(atMostOne(modules, 'adapters') ?? '') }),
        ...(program !== undefined && { program }),
        ...(build !== undefined && buildFlags(build, current)),
      },
    },
  };
  const side = checkout === undefined ? named : inCheckout(checkout, named);
  const subject = await chooseSubject(side.request.subject, await protocolsOf(side, protocols));
  const set = await withSettings(settings, { subject, request: side.request });
  return { subject, request: { ...side.request, planning: { ...side.request.planning, set } } };
}

interface CurrentSide extends Side {
  /** The Go program that members run in the simulator, if any. */
  readonly go: GoSource | undefined;
}

/** Spells out what the command leaves to a plan or an adapter, so that it can be replaced. */
async function currentSide(request: RunRequest, protocols: ProtocolSet): Promise<CurrentSide> {
  const { subject: flags, planning } = request;
  if (flags.attach !== undefined) {
    const hint = 'store the runs of each release with --runs and --out, and use hearsay compare';
    throw new UserError(`${FLAG} cannot be combined with --attach`, flags.attach, hint);
  }
  const given = await chooseSubject(flags, protocols);
  const plan = planning.plan === undefined ? undefined : (await planRuns(given, planning)).first;
  const { only, builds }: Subject & Pick<SystemSubject, 'builds'> = plan === undefined ? given : subjectOf(plan, given);
  const names = plan?.channels.map(({ protocol }) => protocol) ?? flags.protocol ?? [];
  const go = builds?.go ?? goProtocolsAmong(names, (given.protocols ?? protocols).byName)[0]?.programSource();
  const modules = protocols.sources.spellings ?? protocols.sources.files;
  if (only === undefined || !('program' in only)) return { request, modules, go };
  const program = String(only.program);
  const isRelative = program.includes('/') && !isAbsolute(program) && flags.cluster !== 'sim';
  const subject = {
    ...flags,
    system: flags.system ?? only.name,
    binary: flags.binary ?? (isRelative ? program : undefined),
  };
  return { request: { ...request, subject }, modules, go };
}

interface Replacements extends UpgradeRequest {
  readonly checkout: string | undefined;
  /** Protocols or an adapter. */
  readonly modules: readonly string[];
  readonly program?: string | undefined;
}

function parseAgainst(values: readonly string[], side: CurrentSide): Replacements {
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
  const isDir = (text: string): boolean => existsSync(text) && isDirectory(text);
  const checkout = atMostOne(
    take((text) => isDir(text) && isCheckout(text, side)),
    'checkouts',
  );
  const useless = rest.find((text) => isDir(text) && !canReplacePart(text, side));
  if (useless !== undefined) {
    const hint = 'build it there and give the command relative paths, or name the old binary, image or module';
    throw new UserError(`the directory of ${FLAG} has none of the command's relative paths`, useless, hint);
  }
  const program = atMostOne(take(isCommand), 'programs');
  if (program !== undefined) PROGRAMS.one.check(program, FLAG);
  const missing = rest.find((text) => /^\.{0,2}\//.test(text) && !text.includes('#') && !existsSync(text));
  if (missing !== undefined) throw new UserError(`${FLAG} names a file that does not exist`, missing, 'check the path');
  const modules = take(
    (text) => isModule(text) && existsSync(text) && !isDir(text) && !readFileSync(text, 'utf8').startsWith('#!'),
  );
  return { checkout, modules, program, ...(rest.length === 0 ? { settings: [] } : parseUpgrade(rest, FLAG)) };
}

/** Whether a directory can be a program's source, or a system's configuration. */
function canReplacePart(directory: string, { request, go }: CurrentSide): boolean {
  const { system, program, cluster } = request.subject;
  if (go !== undefined && (isProgramSource(directory) || existsSync(resolve(directory, 'go.mod')))) return true;
  if (isProgramSource(directory)) return program !== undefined || (system !== undefined && cluster === 'sim');
  return system !== undefined && !existsSync(resolve(directory, '.git'));
}

function atMostOne(found: readonly string[], what: string): string | undefined {
  if (found.length > 1) throw new UserError(`${FLAG} names several ${what}`, found.join(', '), 'keep one');
  return found[0];
}

function configPath(config: string, { subject, planning }: RunRequest): string {
  if (subject.system === undefined)
    throw new UserError(`a configuration file in ${FLAG} needs --system`, config, 'pass NAME=VALUE');
  if (planning.plan !== undefined)
    throw new UserError(`${FLAG} cannot replace the configuration file of a plan`, config, 'pass NAME=VALUE');
  return resolve(config);
}

function buildFlags(build: string, { request, go }: CurrentSide): SubjectFlags {
  const { system, image, cluster } = request.subject;
  if (go !== undefined && (system === undefined || go.replacement !== undefined))
    return { binary: GO_SERVICES.one.otherBuild(go, build, FLAG, { takesAnyProgram: system !== undefined }) };
  if (image !== undefined) {
    if (!/^\.{0,2}\//.test(build)) return { image: build };
    throw new UserError(`with --image, ${FLAG} needs an image too`, build, 'pass a name such as redis:7');
  }
  if (system === undefined) {
    const hint = "pass NAME=VALUE, your protocol's old module or another checkout, or add --system NAME";
    throw new UserError(`${FLAG} is neither a setting nor an existing module`, build, hint);
  }
  if (cluster === 'sim') return { binary: existsSync(build) ? resolve(build) : build };
  const binary = findProgram(process.env, resolve(build)) ?? findProgram(process.env, build);
  if (binary !== undefined) return { binary };
  const hint = build.includes(':')
    ? 'to compare images, name the new one with --image'
    : 'pass a binary, a configuration file, another checkout, or NAME=VALUE';
  throw new UserError(`${FLAG} is neither a file nor a program on the PATH`, build, hint);
}

const namesIn = ({ byName }: ProtocolSet): string[] => customProtocolsIn(byName).map(({ name }) => name);

/** Each of `old` replaces the module that defines the protocol of the same name. */
export async function replaceModules(
  current: readonly string[],
  old: readonly string[],
  protocols: ProtocolSet,
): Promise<string[]> {
  const modules = [...current];
  for (const [index, name] of namesIn(await loadProtocolFiles(old)).entries()) {
    const [file = '', replaced] = [old[index], namesIn(protocols).indexOf(name)];
    if (replaced < 0) throw otherNameError(name, file);
    modules[replaced] = resolve(file);
  }
  return modules;
}

function otherNameError(name: string, file: string | undefined): UserError {
  const hint = 'pass the new version with --protocol ./FILE.mjs, and give both the same name';
  return new UserError(`${FLAG} defines ${name}, which is no custom protocol of this run`, file, hint);
}

async function protocolsOf({ modules }: Side, current: ProtocolSet): Promise<ProtocolSet> {
  const protocols = await loadProtocolFiles(modules.map((file) => resolve(file)));
  for (const [index, name] of namesIn(protocols).entries())
    if (name !== namesIn(current)[index]) throw otherNameError(name, modules[index]);
  return protocols;
}

async function withSettings(
  settings: UpgradeRequest['settings'],
  { subject, request: { planning } }: Baseline,
): Promise<readonly SettingOverride[] | undefined> {
  if (settings.length === 0) return planning.set;
  const plan = await samplePlan(subject, planning);
  const named = settings.map((setting) => {
    const { channel, key } = resolveSetting(setting, targetsOf(plan, subject), FLAG);
    return { protocol: channel.name, key, text: setting.text };
  });
  const isKept = (set: SettingOverride) =>
    !named.some(({ protocol, key }) => protocol === set.protocol && key === set.key);
  return [...(planning.set ?? []).filter(isKept), ...named];
}
