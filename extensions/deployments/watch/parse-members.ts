/** Parses `--addresses`. */

import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import { UserError } from '../../../util/errors.ts';

const HINT = 'use HOST:PORT,HOST:PORT, such as node-a:7373,node-b:7373';

/** Parses a list of `HOST[:PORT]`, where HOST may be a hostname. Each member is named by its entry as typed. */
export function parseMembers(text: string): WatchedCluster['members'] {
  // Not quoted, since a password may contain any separator.
  if (text.includes('@'))
    throw new UserError(
      '--addresses contains credentials',
      undefined,
      `put them in HEARSAY_USERNAME and HEARSAY_PASSWORD; ${HINT}`,
    );
  const members = text.split(',').map((part) => {
    const name = part.trim();
    const [, host, port] = /^(\w[\w.-]*)(?::(\d{1,5}))?$/.exec(name) ?? [];
    if (host === undefined || Number(port ?? 1) > 65_535 || port === '0') {
      throw new UserError('invalid address in --addresses', name, HINT);
    }
    return { name, address: host, port: port === undefined ? undefined : Number(port) };
  });
  const duplicate = members.find(({ name }, index) => members.findIndex((other) => other.name === name) !== index);
  if (duplicate !== undefined)
    throw new UserError('duplicate address in --addresses', duplicate.name, 'list each once');
  return members;
}
