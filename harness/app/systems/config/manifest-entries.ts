/** Parses a Kubernetes manifest, and lists the keys of its ConfigMaps. */
import { LineCounter, parseAllDocuments } from 'yaml';
import { UserError } from '../../../../util/errors.ts';
import type { Manifest, ManifestEntry } from './server-flags/kubernetes.ts';
import { at, contentOf, textAt, YAML_OPTIONS } from './server-flags/yaml-values.ts';

/** Matches a `kind` field in YAML or JSON, but not in a comment, where other files may mention it. */
const KIND = /^[^#\n]*?\bkind["']?\s*:\s*["']?(ConfigMap|StatefulSet|Deployment|DaemonSet|Pod)\b/m;

export const isManifest = (text: string): boolean => text.includes('apiVersion') && KIND.test(text);

export const isScript = ({ key, text }: ManifestEntry): boolean => key.endsWith('.sh') || text.startsWith('#!');

/** Parses multi-document YAML, JSON, or a `List` from `kubectl get`. Throws a UserError. */
export function parseManifest(text: string, path: string): Manifest {
  const objects = parseDocuments(text, path).flatMap((document) => at(document, 'items') ?? [document]);
  return { objects, entries: objects.filter((object) => at(object, 'kind') === 'ConfigMap').flatMap(dataEntries) };
}

function parseDocuments(text: string, path: string): unknown[] {
  const lineCounter = new LineCounter();
  const hint = text.includes('{{') ? 'if it is a Helm template, render it with helm template' : 'correct it';
  return parseAllDocuments(text, { lineCounter, ...YAML_OPTIONS }).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) {
      throw new UserError(
        `line ${lineCounter.linePos(error.pos[0]).line} of the manifest is not valid YAML`,
        path,
        hint,
      );
    }
    try {
      return contentOf(document);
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
    return [
      {
        owner: textAt(configMap, 'metadata', 'name') || 'unnamed',
        namespace: textAt(configMap, 'metadata', 'namespace'),
        key,
        text,
      },
    ];
  });
}
