/** What a subject's build consists of. Subjects list their inputs, and build-identity.ts reads them. */

import { existsSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { groupsOf } from '../../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import type { Upgradable } from '../../../../domain/model/plans/upgrade.ts';
import type { BuildPart } from '../../../../domain/model/recorded/build.ts';
import type { AnySystem, GoSource, Member, MemberCommand } from '../../../../domain/model/system.ts';
import { sampleMember, samplePreparation } from '../../../../domain/model/systems/sample-member.ts';
import type { Installation, SystemWith } from '../../../../domain/model/systems/system-capabilities.ts';
import type { AnyProtocol } from '../../../../impl/protocol.ts';
import { mask } from '../../../../util/mask.ts';
import type { NewBuild } from '../../../clusters/common/backend.ts';
import type { ImageResolver } from '../../../clusters/docker/image/image-ids.ts';
import { findProgram } from '../../../clusters/requirements.ts';
import { isProgramProtocol } from '../../../clusters/sim/program-environment.ts';
import { isProgramSource } from '../../declaration-points.ts';
import { customProtocolsIn, type ProtocolSet } from '../../protocol-registry.ts';
import { builtinSystems } from '../builtin-systems.ts';

interface ImageEngine {
  readonly host: string | undefined;
  readonly idOf: ImageResolver;
}

export type BuildInput =
  | { readonly type: 'path'; readonly kind: BuildPart['kind']; readonly path: string }
  | ({ readonly type: 'image'; readonly name: string } & ImageEngine)
  | { readonly type: 'service'; readonly source: GoSource }
  | { readonly type: 'hearsay' }
  | { readonly type: 'given'; readonly part: BuildPart }
  | { readonly type: 'configuration'; readonly text: string };

const atPath = (kind: BuildPart['kind'], path: string): BuildInput => ({ type: 'path', kind, path: resolve(path) });

export const unidentified = (kind: BuildPart['kind'], name: string): BuildInput => ({
  type: 'given',
  part: { kind, name: mask(name) },
});

/** Each Kubernetes node resolves a tag by itself, so only `NAME@sha256:DIGEST` identifies an image. */
export function pulledImage(name: string): BuildInput {
  const [, digest] = name.split('@sha256:');
  return { type: 'given', part: { kind: 'image', name, digest } };
}

function binaryInput(program: string, kind: BuildPart['kind'] = 'binary'): BuildInput {
  const path = findProgram(process.env, program);
  return path === undefined ? unidentified(kind, program) : atPath(kind, path);
}

/** The words of a command, of a flag such as `--jar=PATH`, or of a class path. */
export const COMMAND_WORD = /[^\s'"=:,;&|<>()]+/g;

/** Devices, logs and shared scratch directories, which change although the build does not. */
const NOT_AN_INPUT = /^\/(dev|proc|sys)\/|^(\/var)?\/(tmp)?\/*$|\.(log|pid|jsonl)$/;

/**
 * Returns the files that `texts` name, and the texts without those paths, so that a build is the same wherever it lies.
 */
function namedInputs(texts: readonly string[], isPath: (word: string) => boolean): BuildInput[] {
  const paths = new Set<string>();
  const withoutPath = (word: string): string => {
    const path = word.endsWith('/*') ? dirname(word) : word;
    if (!isPath(path) || NOT_AN_INPUT.test(path) || !existsSync(path)) return word;
    paths.add(path);
    return 'PATH';
  };
  const rest = texts.map((text) =>
    withoutPath(text)
      .replace(/(['"])(.*?)\1/g, (_, __, quoted: string) => withoutPath(quoted))
      .replace(COMMAND_WORD, withoutPath),
  );
  return [...[...paths].map((path) => atPath('file', path)), { type: 'configuration', text: JSON.stringify(rest) }];
}

/** `command` is a shell command, or the path of a program's source. */
export function programInputs(command: string): BuildInput[] {
  if (isProgramSource(command)) return [atPath('package', command)];
  const [first = ''] = command
    .trim()
    .replace(/^((\w+=\S*|exec|env)\s+)+/, '')
    .split(/\s+/);
  const onPath = first.includes('/') ? undefined : findProgram(process.env, first);
  const named = namedInputs([command], () => true);
  const inputs = onPath === undefined ? named : [...named, atPath('binary', onPath)];
  // In `python3 -m node` or `cd DIRECTORY && ./node`, the words do not say which files run.
  const namesCode = named.some(({ type }) => type === 'path') || (onPath !== undefined && first === command.trim());
  return namesCode && !/[$`~]|(^|\s)cd\s/.test(command) ? inputs : [unidentified('file', command), ...inputs];
}

export function protocolInputs({ byName, sources }: ProtocolSet, { channels }: Plan): BuildInput[] {
  const custom = customProtocolsIn(byName);
  const used = channels.flatMap(({ protocol }): Upgradable<AnyProtocol>[] => [byName.get(protocol) ?? []].flat());
  const inputs = [...new Set(used)].flatMap((protocol) => {
    const index = custom.indexOf(protocol);
    const files = new Set([sources.files[index] ?? [], sources.newFiles?.[index] ?? []].flat());
    return [
      ...[protocol, protocol.newVersion].flatMap(wrappedProgram),
      ...[...files].map((file) => atPath('module', file)),
    ];
  });
  if (sources.program !== undefined) inputs.push(...programInputs(sources.program.path));
  return used.every((protocol) => custom.includes(protocol)) ? inputs : [...inputs, { type: 'hearsay' }];
}

function wrappedProgram(protocol: AnyProtocol | undefined): BuildInput[] {
  const source = protocol !== undefined && isProgramProtocol(protocol) ? protocol.programSource?.() : undefined;
  if (source === undefined) return [];
  return typeof source === 'string' ? programInputs(source) : [{ type: 'service', source }];
}

/** `spec` is the value of `--system`. A built-in adapter is part of hearsay. */
export const adapterInputs = (spec: string): BuildInput[] =>
  builtinSystems().has(spec) ? [] : [atPath('adapter', spec)];

/**
 * Returns the command of the first member of each group, and the files that it names. An isolated member sees only the
 * files that it copies.
 */
export function commandInputs(
  system: SystemWith<'preparation'> & Pick<AnySystem, 'command'>,
  plan: Plan,
  { isIsolated = false } = {},
): BuildInput[] {
  const groups = plan.groups?.map(({ name }) => name) ?? [undefined];
  return groups.flatMap((group) => inputsOfCommand(system, sampleMember(plan, system.name, group), isIsolated));
}

function inputsOfCommand(
  system: Parameters<typeof commandInputs>[0],
  member: Member,
  isIsolated: boolean,
): BuildInput[] {
  try {
    const {
      args,
      files = {},
      initialFiles = {},
      copies = {},
      environment = {},
    }: MemberCommand = system.command({ ...member, ...samplePreparation(system, member.address) });
    const { PATH: _, HOME: __, ...variables } = environment;
    const texts = [args, ...[variables, files, initialFiles, copies].flatMap(Object.entries)].flat().map(String);
    return namedInputs(texts, (word) => Object.values(copies).includes(word) || (!isIsolated && isAbsolute(word)));
  } catch {
    // The run reports what is wrong with the command.
    return [unidentified('adapter', system.name)];
  }
}

export function containerInputs(system: SystemWith<'core' | 'installation'>, plan: Plan): BuildInput[] {
  return [{ type: 'configuration', text: system.program }, ...commandInputs(system, plan, { isIsolated: true })];
}

/** Returns each dependency's command and the files that it names. Only members have an input of the kind `binary`. */
export function dependencyInputs(system: SystemWith<'preparation'>, plan: Plan): BuildInput[] {
  return Object.entries(system.dependsOn ?? {}).flatMap(([name, dependency]): BuildInput[] => {
    const command: AnySystem['command'] = (member) =>
      dependency.command({ ...member, ...samplePreparation(system, member.address), name });
    const { image, program } = dependency;
    return [
      ...namedInputs([image ?? '', program], (word) => image === undefined && isAbsolute(word)),
      ...commandInputs({ name: system.name, command }, plan),
    ];
  });
}

/** Returns the programs or the images that groups have of their own. */
export function groupInputs(system: AnySystem, location: ImageEngine | undefined): BuildInput[] {
  return groupsOf(system).flatMap(([, { program, image }]): BuildInput[] => {
    if (location === undefined) return program === undefined ? [] : [binaryInput(program, 'file')];
    const named = program === undefined ? [] : [{ type: 'configuration', text: program } as const];
    return image === undefined ? named : [...named, { type: 'image', ...location, name: image }];
  });
}

export function binaryInputs({ program, dataFolders }: Installation, newBuild: NewBuild | undefined): BuildInput[] {
  const folders = dataFolders.filter((path) => existsSync(path)).map((path) => atPath('file', path));
  return [...[program, newBuild?.program ?? []].flat().map((each) => binaryInput(each)), ...folders];
}
