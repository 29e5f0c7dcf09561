/** Resolves the subject of a whole request, whose `--upgrade-to` may name a side with its own adapter or modules. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseUpgrade, splitParts } from '../options/parse-upgrade.ts';
import type { RunRequest } from '../options/run-request.ts';
import type { ProtocolSet } from '../protocol-registry.ts';
import { chooseSubject } from './choose-subject.ts';
import { explainRevision } from './new-build.ts';
import { isCheckout } from './other-checkout.ts';
import { type CurrentSide, isDir, isModuleFile } from './other-side.ts';
import { currentSideOfUpgrade, pairSides, sidesOfUpgrade } from './pair-sides.ts';
import type { Subject } from './subject.ts';

/** Rejects with a UserError. */
export async function subjectOfRequest(request: RunRequest, protocols: ProtocolSet): Promise<Subject> {
  if (!(await namesOwnSide(request, protocols)))
    return chooseSubject(request.subject, protocols).catch((error) =>
      explainRevision(error, request.subject.upgradeTo ?? []),
    );
  const { subject } = await pairSides(...(await sidesOfUpgrade(request, protocols)));
  return { ...subject, upgrade: subject.upgrade && { ...subject.upgrade, isOptional: false } };
}

/** Otherwise the new version keeps the adapter, and the settings that the flag does not name. */
async function namesOwnSide(request: RunRequest, protocols: ProtocolSet): Promise<boolean> {
  const { upgradeTo = [], system, attach, program } = request.subject;
  if ((attach ?? program) !== undefined) return false;
  const parts = splitParts(upgradeTo);
  if (parts.filter(isModuleFile).length > (system === undefined ? 1 : 0)) return true;
  const directories = parts.filter(isDir);
  if (directories.length === 0) return false;
  const current = await currentSideOfUpgrade(request, protocols);
  return directories.some((directory) => isOtherCheckout(directory, current));
}

/** A directory may also be a Go source, or a configuration that has a file of the same name as `--config`. */
function isOtherCheckout(directory: string, side: CurrentSide): boolean {
  const { request, go } = side;
  if (go !== undefined && parseUpgrade([directory]).build !== undefined) return false;
  const config = existsSync(join(directory, '.git')) ? request.planning.config : undefined;
  return isCheckout(directory, { ...side, request: { ...request, planning: { ...request.planning, config } } });
}
