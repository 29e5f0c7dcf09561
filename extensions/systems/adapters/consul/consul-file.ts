/** The syntax of Consul's configuration: HCL, JSON, and the lines of a plan, such as `"limits.rpc_rate": 5`. */
import { parseExact, stringifyExact } from '../../../../util/exact-json.ts';
import { SECTIONS } from './consul-keys.ts';
import { parseHcl } from './hcl.ts';

/** Values by dotted key. */
export type AgentKeys = Record<string, unknown>;

export const isBlock = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Converts the blocks that HCL, and JSON that was generated from it, has as lists of one object. */
function unwrap(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 1 && isBlock(value[0]) ? unwrap(value[0]) : value.map(unwrap);
  return isBlock(value) ? Object.fromEntries(Object.entries(value).map(([key, item]) => [key, unwrap(item)])) : value;
}

function flatten(block: object, prefix = ''): [key: string, value: unknown][] {
  return Object.entries(block).flatMap(([name, value]): [string, unknown][] => {
    // Consul matches keys in any case. Those of these two blocks are not spelled in lower case.
    const key = prefix + (/^(node_meta|raft_boltdb)\./.test(prefix) ? name : name.toLowerCase());
    const blocks: unknown[] = [value].flat();
    if (SECTIONS.includes(key) && blocks.every(isBlock)) return blocks.flatMap((inner) => flatten(inner, `${key}.`));
    return value === null ? [] : [[key, value]];
  });
}

export const keysOfLines = (lines: readonly string[] = []): AgentKeys =>
  parseExact(`{${lines.join(',')}}`) as AgentKeys;

export const linesOfKeys = (keys: AgentKeys): string[] =>
  Object.entries(keys).map(([key, value]) => `${JSON.stringify(key)}: ${stringifyExact(value)}`);

export function parseAgentFile(text: string): AgentKeys {
  if (/^\s*"[^\n=]*?"\s*:/.test(text)) return keysOfLines(text.trim().split(/\n+/));
  return Object.fromEntries(flatten(unwrap(/^\s*\{/.test(text) ? parseExact(text) : parseHcl(text)) as object));
}

/** Returns the JSON file. Only the first dot of a key nests, because names of services may have more. */
export function formatAgentFile(keys: AgentKeys): string {
  const file = new Map<string, unknown>();
  for (const [key, value] of Object.entries(keys)) {
    if (value === undefined) continue;
    const [block = '', name] = key.split(/\.(.*)/s);
    file.set(block, name === undefined ? value : { ...(file.get(block) as object | undefined), [name]: value });
  }
  if (file.has('services')) file.set('services', Object.values(file.get('services') as object));
  return stringifyExact(Object.fromEntries(file));
}
