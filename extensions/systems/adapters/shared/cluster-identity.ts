/** What tells a cluster from that of a foreign member, for the settings that keep clusters apart. */
import { createHash } from 'node:crypto';
import type { Member } from '../../../../domain/model/system.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import type { Claim, Setting } from '../../../../impl/protocol.ts';

export type Identity = Pick<Member, 'name' | 'isForeign'>;

export const clusterNameOf = ({ name, isForeign }: Identity): string => (isForeign === true ? name : 'hearsay');

/** Returns the cluster's gossip encryption key, in base64. It is no secret. */
export const gossipKeyOf = (member: Identity): string =>
  createHash('sha256').update(clusterNameOf(member)).digest().subarray(0, 16).toString('base64');

export const encryptSetting = (source: string): Setting<boolean> => ({
  default: false,
  unit: 'flag',
  doc: 'Gossip is encrypted, and each cluster has its own key.',
  source,
});

/** Returns the claim of a system that only gossip encryption protects from other clusters. */
export const isolatedByKey = <Settings extends { readonly encrypt?: boolean }>(source: string): Claim<Settings> =>
  guaranteed('cluster-isolation', {
    statement: 'Clusters with different encryption keys never merge.',
    source,
    beyond: ({ encrypt }) => (encrypt === true ? undefined : 'their gossip is not encrypted (setting: encrypt)'),
  });
