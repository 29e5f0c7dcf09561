/** Resolves a command's relative paths in another checkout, as if the command ran there. */

import { existsSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { PROGRAM_SOURCES } from '../declaration-points.ts';
import { isDirectory } from '../execution/files.ts';
import { splitParts } from '../options/parse-upgrade.ts';
import type { RunRequest } from '../options/run-request.ts';
import { builtinSystems } from './builtin-systems.ts';
import { COMMAND_WORD } from './identity/build-inputs.ts';

export type SideFlag = '--against' | '--upgrade-to';

/** What one side of a comparison runs. */
export interface Side {
  readonly request: RunRequest;
  /** The custom protocols, as the command spells them. */
  readonly modules: readonly string[];
}

/** Whether `directory` has one of the relative paths of the command. */
export function isCheckout(directory: string, side: Side): boolean {
  let hasPath = false;
  mapRelativePaths(side, (path) => {
    hasPath ||= existsSync(resolve(directory, path));
    return path;
  });
  return hasPath;
}

/** Throws a UserError if the checkout lacks a path: the new side's file in its place would hide a change. */
export function inCheckout(directory: string, side: Side, flag: SideFlag): Side {
  return mapRelativePaths(side, (path) => {
    const moved = resolve(directory, path);
    if (existsSync(moved)) return moved;
    const hint = 'build it there, or give the command an absolute path for a file that both sides share';
    throw new UserError(`the checkout of ${flag} has no ${path}`, directory, hint);
  });
}

function mapRelativePaths({ request, modules }: Side, move: (path: string) => string): Side {
  const { subject, planning } = request;
  const { system, binary, image, program, upgradeTo, cluster } = subject;
  const path = (text: string): string => (!isAbsolute(text) && existsSync(text) ? move(text) : text);
  const withSelector = (text: string): string => (existsSync(text) ? path(text) : text.replace(/^.+(?=#)/, path));
  // `serf` is the program on the PATH, even beside a directory of that name.
  const executable = (text: string): string =>
    system !== undefined && cluster !== 'sim' && existsSync(text) && isDirectory(text) ? text : path(text);
  const plan = planning.plan && path(planning.plan);
  return {
    modules: modules.map(path),
    request: {
      ...request,
      planning: { ...planning, plan, config: planning.config && withSelector(planning.config) },
      subject: {
        ...subject,
        plan,
        system: system === undefined || builtinSystems().has(system) ? system : path(system),
        binary: binary === undefined || image !== undefined ? binary : executable(binary),
        program: program && mapCommand(program, path),
        upgradeTo: upgradeTo && splitParts(upgradeTo).map(withSelector),
      },
    },
  };
}

const QUOTED_OR_WORD = new RegExp(`(['"])(.*?)\\1|${COMMAND_WORD.source}`, 'g');

function mapCommand(command: string, path: (text: string) => string): string {
  if (PROGRAM_SOURCES.optional?.isForSimulator(command) || (existsSync(command) && /\.[cm]?[jt]s$/.test(command)))
    return path(command);
  return command.replace(QUOTED_OR_WORD, (text, _, quoted: string | undefined, offset: number) => {
    const word = quoted ?? text;
    // The shell looks a first word without a slash up on the PATH.
    const moved = offset === 0 && !word.includes('/') ? word : path(word);
    return moved === word ? text : shellQuote(moved);
  });
}
