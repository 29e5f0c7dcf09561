/** Stores run records (`RunRecord`) as ConfigMaps in hearsay's namespace. */

import { RUN_LABEL } from '../../../harness/clusters/docker/engine/labels.ts';
import type { RunRecord } from '../attached/platform.ts';
import type { Kubectl } from './kubectl.ts';

export interface PodRecord extends RunRecord {
  /** The members' namespace. */
  readonly namespace: string;
  /** The injectors' image. Missing in records written by versions up to 0.3. */
  readonly image?: string | undefined;
  /** Set by the API server. */
  readonly createdAt?: string | undefined;
}

interface ConfigMap {
  readonly metadata: {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly creationTimestamp?: string;
  };
  readonly data: { readonly namespace: string; readonly image?: string | undefined } & {
    readonly [list in keyof RunRecord]?: string;
  };
}

export async function writeRecord(kubectl: Kubectl, run: string, record: PodRecord): Promise<void> {
  const { namespace, image, members, clients = [], alreadyStopped = [] } = record;
  const map: ConfigMap = {
    metadata: { name: `hearsay-${run}`, labels: { [RUN_LABEL]: run } },
    data: {
      namespace,
      image,
      members: JSON.stringify(members),
      clients: JSON.stringify(clients),
      alreadyStopped: JSON.stringify(alreadyStopped),
    },
  };
  await kubectl.run(['create', '--filename', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', ...map }));
}

/** Returns the records of all runs, keyed by run id. */
export async function readRecords(kubectl: Kubectl): Promise<ReadonlyMap<string, PodRecord>> {
  const items = await kubectl.list<ConfigMap>('configmaps', '--selector', RUN_LABEL);
  const list = (text = '[]') => JSON.parse(text);
  return new Map(
    items.map(({ metadata, data: { namespace, image, members, clients, alreadyStopped } }) => [
      metadata.labels[RUN_LABEL] ?? '',
      {
        namespace,
        image,
        createdAt: metadata.creationTimestamp,
        members: list(members),
        clients: list(clients),
        alreadyStopped: list(alreadyStopped),
      },
    ]),
  );
}
