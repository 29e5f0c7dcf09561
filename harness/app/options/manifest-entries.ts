/** Lists the places in a Kubernetes manifest that can hold a system's configuration: ConfigMap keys and container command lines. */
import { LineCounter, parseAllDocuments } from 'yaml';
import { UserError } from '../../model/errors.ts';
import { joinWords } from '../server-flags/shell-script.ts';

export interface ManifestEntry {
  /** Name of the ConfigMap or workload. */
  readonly owner: string;
  /** The key under `data`, or the name of the container. */
  readonly key: string;
  readonly text: string;
  /** Like `text`, but with what shows whose flags these are: the whole container, or the name of the variable. */
  readonly source: string;
  /** A script or a container's command line, which may belong to any program. */
  readonly isCommand: boolean;
}

/** Matches a `kind` field in YAML or JSON, but not in a comment, where other files may mention it. */
const KIND = /^[^#\n]*?\bkind["']?\s*:\s*["']?(ConfigMap|StatefulSet|Deployment|DaemonSet|Pod)\b/m;

export const isManifest = (text: string): boolean => text.includes('apiVersion') && KIND.test(text);

/** Parses multi-document YAML, JSON, or a `List` from `kubectl get` into entries. Throws a UserError. */
export function manifestEntries(text: string, path: string): ManifestEntry[] {
  return parseDocuments(text, path)
    .flatMap((document) => {
      const items = at(document, 'items');
      return Array.isArray(items) ? items : [document];
    })
    .flatMap((object) => (at(object, 'kind') === 'ConfigMap' ? dataEntries(object) : containerEntries(object)));
}

function parseDocuments(text: string, path: string): unknown[] {
  const lineCounter = new LineCounter();
  const hint = text.includes('{{') ? 'if it is a Helm template, render it with helm template' : 'correct it';
  // Allow duplicate keys: charts repeat labels and kubectl accepts that. Parser messages are hidden because they can quote a password.
  return parseAllDocuments(text, { lineCounter, uniqueKeys: false, logLevel: 'error' }).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) {
      throw new UserError(
        `line ${lineCounter.linePos(error.pos[0]).line} of the manifest is not valid YAML`,
        path,
        hint,
      );
    }
    try {
      return document.toJS();
    } catch {
      throw new UserError('the manifest has YAML aliases that cannot be expanded', path, hint);
    }
  });
}

function dataEntries(configMap: unknown): ManifestEntry[] {
  return Object.entries(at(configMap, 'data') ?? {}).flatMap(([key, value]) => {
    if (typeof value !== 'string') return [];
    // `kubectl create configmap --from-file` keeps the byte-order mark and the line endings of the file.
    const text = value.replace(/^\ufeff/, '').replace(/\r\n?/g, '\n');
    const isVariable = /^[A-Z_]+$/.test(key) && text.startsWith('--');
    const source = isVariable ? `${key}=${joinWords([text])}` : text;
    return [{ owner: nameOf(configMap), key, text, source, isCommand: key.endsWith('.sh') || text.startsWith('#!') }];
  });
}

function containerEntries(workload: unknown): ManifestEntry[] {
  const pod = at(workload, 'spec', 'template') ?? workload;
  return listAt(pod, 'spec', 'containers').map((container) => ({
    owner: nameOf(workload),
    key: String(at(container, 'name')),
    text: [...listAt(container, 'command'), ...listAt(container, 'args')].join(' '),
    source: JSON.stringify(container),
    isCommand: true,
  }));
}

function nameOf(object: unknown): string {
  const name = at(object, 'metadata', 'name');
  return typeof name === 'string' ? name : 'unnamed';
}

function listAt(value: unknown, ...path: string[]): readonly unknown[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}

function at(value: unknown, ...path: string[]): unknown {
  return path.reduce((inner, key) => (typeof inner === 'object' && inner ? Reflect.get(inner, key) : undefined), value);
}
