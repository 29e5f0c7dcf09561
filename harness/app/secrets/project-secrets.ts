/** Learns the secrets of the project whose code is about to run. A service reads its `.env` without telling hearsay. */
import { readdirSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { useKeyScanner } from '../../../util/mask.ts';

/** These are read even if they are committed, or outside a repository. */
const CONVENTIONAL_NAME =
  /^\.env(rc)?(\.(?!example|sample|template|dist).+)?$|\.env$|^\.?(secrets?|credentials)\b|\.local\.\w+$/i;

const searches = new Map<string, Promise<void>>();

/**
 * Reads the settings of the working directory, of `directories`, and of the repositories that have them. hearsay runs
 * code from `directories`, so it reads their repositories even if they are another user's.
 */
export async function addProjectSecrets(...directories: string[]): Promise<void> {
  useKeyScanner((await import('./key-scanner.ts')).scanForKeys);
  for (const [index, directory] of [...directories, '.'].entries()) {
    const path = attempt(() => realpathSync(directory));
    if (path !== undefined)
      await searches.getOrInsertComputed(path, () => addSecretsAround(path, index < directories.length));
  }
}

/** Makes the next call search again, since a build may have written settings. */
export const forgetSearches = (): void => searches.clear();

async function addSecretsAround(directory: string, isTrusted: boolean): Promise<void> {
  const [{ addSecretsOfFile }, { repositoryOf }, { findLocalSettings, isSettingName }] = await Promise.all([
    import('../../host/secret-files.ts'),
    import('../../revisions/git.ts'),
    import('../../revisions/local-settings.ts'),
  ]);
  for (const name of attempt(() => readdirSync(directory)) ?? [])
    if (CONVENTIONAL_NAME.test(name)) addSecretsOfFile(join(directory, name), { isPrivate: true });
  const repository = await repositoryOf(directory, isTrusted ? directory : '');
  if (repository === undefined) return;
  for (const { name } of await findLocalSettings(repository, '', directory)) {
    const isPrivate = name.split('/').some(isSettingName) || !basename(name).includes('.');
    addSecretsOfFile(join(repository.cwd, name), { isPrivate });
  }
}
