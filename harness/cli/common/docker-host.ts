import { checkEngineHost } from '../../clusters/docker/engine/contexts.ts';
import { UserError } from '../../model/errors.ts';

export const DOCKER_HOST_FLAG = '--docker-host <address>';

/** Parses one occurrence of the repeatable `--docker-host`, an address in DOCKER_HOST syntax or a Docker context. Throws a UserError. */
export function collectDockerHost(text: string, previous: readonly string[] | undefined): readonly string[] {
  const host = checkEngineHost(text);
  if (previous?.includes(host)) throw new UserError('--docker-host names one engine twice', text, 'give it once');
  return [...(previous ?? []), host];
}
