/**
 * Returns the program and install command of an unpackaged JVM system. The installer downloads the jars and writes a
 * start script.
 */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, relative } from 'node:path';
import type { System } from '../../../../domain/model/system.ts';
import { findUp } from '../../../../harness/host/find-up.ts';
import { UnavailableError } from '../../../../util/errors.ts';

export function jvmProgramOf(name: string): Pick<System, 'program' | 'install'> {
  return { program: join(installDirOf(name), 'member'), install: `sh ${installerOf(name)}` };
}

function installDirOf(name: string): string {
  return join(homedir(), '.hearsay', name);
}

/**
 * Returns the path of a Java agent, which is needed even if the system runs from an image. `why` is the error if it is
 * missing.
 */
export function javaAgentPath(name: string, agent: string, why: string): string {
  const file = join(installDirOf(name), 'agents', `${agent}.jar`);
  if (existsSync(file)) return file;
  throw new UnavailableError(why, file, `run sh ${installerOf(name)} --agent`);
}

/** Locates the system's install.sh in this package, from both the source tree and the build. */
function installerOf(name: string): string {
  const file = join('examples', name, 'install.sh');
  const path = join(findUp(file, import.meta.dirname) ?? '', file);
  const near = relative('', path);
  return near.startsWith('..') ? path : near;
}
