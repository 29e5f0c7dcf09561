/** Reads the directives of a redis.conf, with those of its included files and its ACL file in their place. */
import type { ConfigFiles } from '../../../../domain/model/system.ts';
import { quoteArgument, splitArguments } from './redis-syntax.ts';

export interface Directive {
  /** In lower case. */
  readonly name: string;
  /** The arguments as they were written. */
  readonly text: string;
  readonly args: readonly string[];
  /** Such as `line 3`. Errors never quote a line, because it may hold a password. */
  readonly position: string;
}

const MAX_INCLUDES = 100;
/** With an ACL file that does not define this user, Redis ignores `requirepass`. */
const DEFAULT_USER = 'user default on nopass ~* &* +@all';

function parse(content: string, where = ''): Directive[] {
  return content.split('\n').flatMap((line, index) => {
    const [, first, text = ''] = /^([^#\s]\S*)\s*(.*)$/s.exec(line.trim()) ?? [];
    if (first === undefined) return [];
    const position = `line ${index + 1}${where}`;
    const name = splitArguments(first)?.[0]?.toLowerCase() ?? '';
    if (!/^[\w.-]+$/.test(name)) throw new Error(`${position} is not a redis.conf directive`);
    const args = splitArguments(text);
    if (args === undefined) throw new Error(`${position} has unbalanced quotes`);
    return { name, text, args, position };
  });
}

/** An ACL file has no quoting. */
function parseAclFile(content: string): Directive[] {
  const users = parse(content.replace(/^[ \t]*#.*/gm, '').replace(/\S+/g, quoteArgument), ' of the ACL file');
  const other = users.find(({ name }) => name !== 'user');
  if (other !== undefined) throw new Error(`${other.position} does not start with "user"`);
  return users.some(({ args }) => args[0] === 'default') ? users : [...users, ...parse(DEFAULT_USER)];
}

/** An `include` or `aclfile` remains in the result only if its file was not found. */
export function readDirectives(content: string, files?: ConfigFiles): Directive[] {
  let includes = 0;
  const expand = (directive: Directive): Directive[] => {
    const [path = ''] = directive.args;
    const included = directive.name === 'include' ? files?.read(path) : undefined;
    if (included === undefined) return [directive];
    if (++includes > MAX_INCLUDES) throw new Error(`it includes itself, or over ${MAX_INCLUDES} files`);
    return parse(included, ` of ${path.split('/').at(-1)}`).flatMap(expand);
  };
  const directives = parse(content).flatMap(expand);
  const [aclPath] = directives.findLast(({ name }) => name === 'aclfile')?.args ?? [];
  const others = directives.filter(({ name }) => name !== 'aclfile');
  if (!aclPath) return others;
  if (others.some(({ name }) => name === 'user')) throw new Error('Redis does not start with both user and aclfile');
  const aclFile = files?.read(aclPath);
  return aclFile === undefined ? directives : [...others, ...parseAclFile(aclFile)];
}
