/**
 * Gets a member's start command from its adapter. Adapters may be user code, so the result is validated before anything
 * starts.
 */
import { existsSync, statSync } from 'node:fs';
import { isAbsolute, normalize } from 'node:path';
import { isUint8Array } from 'node:util/types';
import type { AnySystem, Member, MemberCommand } from '../../domain/model/system.ts';
import { UserError } from '../../util/errors.ts';
import { addSecrets } from '../../util/mask.ts';
import { addSecretsOfCommand, addSecretsOfDocument, addSecretsOfFile } from '../host/secret-files.ts';
import { checkKeys } from '../subjects/unknown-keys.ts';
import { adapterProblemOf, toUserError } from './adapter-errors.ts';

/**
 * Calls the `command` of an adapter, or of a protocol that is a Go service. Throws a UserError if it fails or returns
 * something invalid. The result has its `initialFiles` among its `files`, if they are due.
 */
export function commandOf(
  system: Pick<AnySystem, 'name' | 'command'>,
  member: Member,
  owner: 'adapter' | 'dependency' | 'protocol' = 'adapter',
): MemberCommand {
  let command: MemberCommand;
  try {
    command = system.command(member);
  } catch (error) {
    throw error instanceof UserError ? error : toUserError(system.name, adapterProblemOf('command()', error, owner));
  }
  const [what, given, hint] = commandProblem(command) ?? [];
  if (what !== undefined && hint !== undefined)
    throw toUserError(system.name, { what: `the ${owner}'s command() ${what}`, hint }, given);
  checkKeys(system.name, 'command()', command);
  const { args, files, initialFiles, copies, logFiles, environment } = command;
  addSecrets(environment ?? {});
  addSecretsOfCommand([...args, ...Object.entries(environment ?? {}).map((variable) => variable.join('='))]);
  for (const [name, content] of Object.entries({ ...initialFiles, ...files })) addSecretsOfDocument(name, content);
  for (const [name, path] of Object.entries(copies ?? {})) addSecretsOfFile(String(path), { name });
  if (initialFiles === undefined) return command;
  return { args, files: { ...(!member.isBack && initialFiles), ...files }, copies, logFiles, environment };
}

function commandProblem(command: unknown): [what: string, given: string | undefined, hint: string] | undefined {
  if (command instanceof Promise) return ['returns a Promise', undefined, 'make it synchronous'];
  const {
    args,
    files: rewritten,
    initialFiles,
    copies = {},
    logFiles = [],
  } = (command ?? {}) as Partial<MemberCommand>;
  const files = { ...initialFiles, ...rewritten };
  if (!Array.isArray(args) || !args.every((arg) => ['string', 'number', 'boolean'].includes(typeof arg))) {
    const given = JSON.stringify(args) ?? 'nothing';
    return ['must return an array of strings as args', given, "for example, args: ['--flag', 'value']"];
  }
  if (!Array.isArray(logFiles) || logFiles.some((name) => typeof name !== 'string'))
    return [
      'must return an array of strings as logFiles',
      JSON.stringify(logFiles),
      "for example, ['logs/server.log']",
    ];
  const invalidFile = Object.entries(files).find(([, text]) => typeof text !== 'string' && !isUint8Array(text));
  if (invalidFile !== undefined)
    return ['returns a file whose content is not a string', invalidFile[0], 'use JSON.stringify(...)'];
  const twice = Object.keys({ ...rewritten, ...copies }).find((name) => Object.hasOwn(initialFiles ?? {}, name));
  if (twice !== undefined)
    return ['overwrites one of its initialFiles at each start', twice, 'name the file only once'];
  const missing = Object.values(copies)
    .map(String)
    .find((path) => !(existsSync(path) && statSync(path).isFile()));
  if (missing !== undefined) return ['copies a file that does not exist', missing, 'give the absolute path of a file'];
  const outside = [...Object.keys(files), ...Object.keys(copies), ...logFiles].find((name) => !isInside(name));
  if (outside === undefined) return undefined;
  return ["returns a file outside the member's directory", outside, 'use a relative path such as data/settings.json'];
}

const isInside = (name: string): boolean => !isAbsolute(name) && !/^(\.\.?(\/|$)|$)/.test(normalize(name));
