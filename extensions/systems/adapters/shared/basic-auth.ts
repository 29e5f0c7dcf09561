/** HTTP basic authentication (RFC 7617). */
import type { Access } from '../../../../domain/model/system.ts';

/** Without a user name, the password has the form `user:password`. */
export function basicAuthHeaders({ username, password }: Access): { readonly authorization?: string } {
  const pair = username === undefined ? password : `${username}:${password ?? ''}`;
  return pair === undefined ? {} : { authorization: `Basic ${Buffer.from(pair).toString('base64')}` };
}
