import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import type { PlannedConfig } from '../../../../../domain/model/plan.ts';
import { readSystemConfig } from '../../../options/system-config.ts';
import { alertmanager, consul, redis, serf } from '../../../subjects/builtin-systems.testkit.ts';
import type { Subject } from '../../../subjects/subject.ts';
import { nativeConfigOf } from '../native-config.ts';

const SYSTEMS = { alertmanager, consul, redis, serf };

export type SystemName = keyof typeof SYSTEMS;
/** Texts by path. The first is the one for `--config`. */
export type Files = Readonly<Record<string, string>>;

/** Returns the path of the first file. */
export function writeFiles(root: string, files: Files): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return join(root, Object.keys(files)[0] ?? '');
}

export function readConfigOf(name: SystemName, files: Files, selector = ''): PlannedConfig {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-flags-'));
  const identity = { version: async () => undefined };
  const subject = { only: SYSTEMS[name], config: nativeConfigOf(SYSTEMS[name]), identity } as unknown as Subject;
  try {
    return readSystemConfig(writeFiles(root, files) + selector, subject).planned;
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

/** A pod `p` whose container `main` has the ConfigMap with `data` at /conf, and an empty volume at /scratch. */
export function manifestOf(container: object, data: Files = {}, init?: object): string {
  const volumeMounts = [
    { name: 'conf', mountPath: '/conf' },
    { name: 'scratch', mountPath: '/scratch' },
  ];
  const spec = {
    initContainers: init && [{ name: 'init', volumeMounts, ...init }],
    containers: [
      { name: 'exporter', image: 'redis-exporter', args: ['--hz', '1'] },
      { name: 'main', volumeMounts, ...container },
    ],
    volumes: [
      { name: 'conf', configMap: { name: 'c' } },
      { name: 'scratch', emptyDir: {} },
    ],
  };
  return [
    stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' }, data }),
    stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec }),
  ].join('---\n');
}
