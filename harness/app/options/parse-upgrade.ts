/** `--upgrade-to` and `--against`: tells settings, a configuration file and a build apart by their form. */

import { existsSync, readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import type { PlannedConfig } from '../../../domain/model/plan.ts';
import { UserError } from '../../../util/errors.ts';
import { findProgram } from '../../clusters/requirements.ts';
import type { Profile, SettingOverride } from '../../plan/plan-request.ts';
import { isDirectory } from '../execution/files.ts';

export interface UpgradeRequest {
  /** `name` is `SETTING` or `PROTOCOL.SETTING`. */
  readonly settings: readonly { readonly name: string; readonly text: string }[];
  /** The argument for the new configuration, as for `--config`. */
  readonly config?: string | undefined;
  /** A binary, an image or a protocol's module, as it was given. */
  readonly build?: string | undefined;
  /** Set if the new version is a side of its own, which then replaces the fields above. */
  readonly own?: OwnSettings | undefined;
  /** Plans need not start the new version. */
  readonly isOptional?: boolean | undefined;
}

export interface OwnSettings {
  /** Undefined if it is the old side's. */
  readonly profile: Profile | undefined;
  readonly set: readonly SettingOverride[];
  readonly oldSet: readonly SettingOverride[];
  readonly config: PlannedConfig | undefined;
}

const SETTING = /^((?:(?:textbook\/)?[a-z][a-z0-9-]*\.)?[A-Za-z][A-Za-z0-9]*)=(.*)$/is;

/**
 * Whether this is a configuration: a directory without Go files, a file that cannot be executed or has a typical
 * suffix, or `FILE#KEY`.
 */
function isConfig(text: string): boolean {
  if (/\.(conf|json|ya?ml)(#.*)?$/.test(text)) return true;
  if (!existsSync(text) || /\.[cm]?[jt]s$/.test(text)) return false;
  if (isDirectory(text)) return !readdirSync(text).some((name) => name.endsWith('.go') || name === 'go.mod');
  return findProgram(process.env, resolve(text)) === undefined;
}

export const isSetting = (part: string): boolean => SETTING.test(part.trim());

/** Each value may list several parts, separated by commas. */
export const splitParts = (values: readonly string[]): string[] =>
  values.flatMap((value) => (existsSync(value) || value.includes('#') ? [value] : value.split(',')));

/** Throws a UserError that names `flag`. */
export function parseUpgrade(values: readonly string[], flag = '--upgrade-to'): UpgradeRequest {
  const parts = splitParts(values);
  if (parts.length === 0 || parts.some((part) => part.trim() === '')) {
    const hint = 'pass a binary, an image, a configuration file, or NAME=VALUE';
    throw new UserError(`${flag} has an empty value`, values.join(' '), hint);
  }
  const settings = parts.flatMap((part) => {
    const [, name, text = ''] = SETTING.exec(part.trim()) ?? [];
    return name === undefined ? [] : [{ name, text }];
  });
  const rest = parts.filter((part) => !isSetting(part));
  const atMostOne = (found: readonly string[], what: string): string | undefined => {
    if (found.length > 1) throw new UserError(`${flag} names several ${what}`, found.join(', '), 'keep one');
    return found[0];
  };
  const builds = rest.filter((part) => !isConfig(part));
  return { settings, config: atMostOne(rest.filter(isConfig), 'configurations'), build: atMostOne(builds, 'builds') };
}
