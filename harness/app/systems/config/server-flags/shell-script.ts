/**
 * Follows a shell script without running it: its variables, the files that it writes, and the conditions that it
 * decides by itself.
 */
import { type Assignment, type Command, type If, parse } from 'unbash';
import { isUnresolved, unresolved } from '../../../../../domain/model/systems/command-line.ts';
import { followFileCommand, followOutput } from './file-commands.ts';
import { filesOf, forkState, type Node, type ProcessState, pathIn, type Words } from './process-state.ts';
import { arrayOf, expandFields, expandValue, isArray, setArguments, type Variables } from './variables.ts';

const MAX_OPEN_BRACES = 100;

/** Whether a command succeeds. Undefined if that is unknown. */
type Status = boolean | undefined;

const DECLARATIONS = ['export', 'local', 'declare', 'readonly', 'typeset'];
const TEST_WORD = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^()]*\)|\S)+/gs;
const not = (status: Status): Status => (status === undefined ? undefined : !status);

function restore(variables: Variables, values: Iterable<readonly [string, string | undefined]>): void {
  for (const [name, value] of values)
    if (value === undefined) variables.delete(name);
    else variables.set(name, value);
}

/** Returns what runs if the first condition fails. */
function elseOf(node: If): Node[] {
  const [next, ...elif] = node.elif;
  if (next !== undefined) return [{ ...next, type: 'If', elif, else: node.else }];
  return node.else ? [node.else] : [];
}

export class ShellScript {
  readonly #text: string;
  readonly #state: ProcessState;
  readonly #onCommand: (words: Words, state: ProcessState) => void;
  /** The values that `local` hides until the function returns. */
  readonly #hidden = new Map<string, string | undefined>();
  #hasReturned: Status = false;

  constructor(text: string, state: ProcessState, onCommand: (words: Words, state: ProcessState) => void) {
    this.#text = text;
    this.#state = state;
    this.#onCommand = onCommand;
  }

  /** Reports each command that may run. The body of a loop counts once. */
  follow(): void {
    // The parser needs quadratic time for the unclosed braces of a word.
    if (this.#text.split(/\s/).some((word) => word.split('{').length - word.split('}').length > MAX_OPEN_BRACES))
      throw new Error(`a word has more than ${MAX_OPEN_BRACES} unclosed braces`);
    this.#list(parse(this.#text).commands);
  }

  #list(nodes: readonly Node[]): Status {
    let status: Status;
    for (const [index, node] of nodes.entries()) {
      status = this.#visit(node);
      if (this.#hasReturned === undefined) this.#alternatives([nodes.slice(index + 1)]);
      if (this.#hasReturned !== false) return undefined;
    }
    return status;
  }

  #spend(words: number): void {
    this.#state.budget.words -= words;
    if (this.#state.budget.words < 0) throw new Error('its commands are too many or too long');
  }

  #visit(node: Node): Status {
    const state = this.#state;
    this.#spend(1);
    switch (node.type) {
      case 'Command':
        return this.#command(node);
      case 'Statement':
        return this.#visit(node.command);
      case 'Redirected':
        followOutput(node.redirects, undefined, state);
        return this.#visit(node.command);
      case 'TestCommand':
        return this.#test(
          (this.#text.slice(node.pos, node.end).match(TEST_WORD) ?? [])
            .slice(1, -1)
            .map((word) => expandValue(word, state.variables)),
        );
      case 'If': {
        const status = this.#visit(node.clause);
        const branches = [[node.then], elseOf(node)] as const;
        if (status === undefined) this.#alternatives(branches);
        else this.#list(branches[status ? 0 : 1]);
        return undefined;
      }
      case 'AndOr':
        return node.commands.reduce<Status>((status, command, index) => {
          const isTaken = node.operators[index - 1] === '||' ? not(status) : status;
          const next = this.#branch(command, isTaken);
          return isTaken ? next : status;
        }, true);
      case 'Case': {
        const word = expandValue(node.word.text, state.variables);
        const mayMatch = ({ text }: { text: string }) => text === word || /[^\w.-]/.test(text) || isUnresolved(word);
        const items = node.items.filter(({ pattern }) => pattern.some(mayMatch));
        const isKnown = !isUnresolved(word) && node.items.every(({ terminator = ';;' }) => terminator === ';;');
        if (isKnown && items[0]?.pattern.some(({ text }) => text === word || text === '*'))
          return this.#visit(items[0].body);
        return this.#alternatives((isKnown ? items : node.items).map(({ body }) => [body]));
      }
      case 'CompoundList':
        return this.#list(node.commands);
      case 'Pipeline': {
        const status = node.commands.map((command) => this.#visit(command)).at(-1);
        return node.prefixes.reduce((result, { type }) => (type === 'Negation' ? not(result) : result), status);
      }
      case 'Function':
        state.functions.set(node.name.text, { body: node.body, script: this.#text });
        return true;
      case 'Subshell': {
        const child = forkState(state);
        const status = new ShellScript(this.#text, child, this.#onCommand).#visit(node.body);
        state.files = child.files;
        return status;
      }
      case 'While': {
        const status = this.#visit(node.clause);
        return this.#branch(node.body, (node.kind === 'until' ? not(status) : status) === false ? false : undefined);
      }
      case 'ArithmeticCommand':
        return /[^=!<>]=(?!=)|\+\+|--/.test(node.body) ? this.#forget(node.body) : undefined;
      default:
        if (node.type === 'For') this.#forget(node.name.text);
        return this.#visit(node.body);
    }
  }

  /** Makes the variables that `text` names unknown. */
  #forget(text: string): undefined {
    for (const [name] of text.matchAll(/[a-z_]\w*/gi)) this.#state.variables.set(name, unresolved(name));
  }

  #branch(node: Node, isTaken: Status): Status {
    if (isTaken === undefined) return this.#alternatives([[node]]);
    return isTaken ? this.#visit(node) : undefined;
  }

  /** After branches that may or may not run, what they assigned or appended is unknown. */
  #alternatives(branches: readonly (readonly Node[])[]): undefined {
    const state = this.#state;
    const { variables, isUncertain, directory } = state;
    const changed: Variables = new Map();
    let mayReturn = this.#hasReturned !== false;
    for (const nodes of branches) {
      this.#spend(variables.size / 100);
      Object.assign(state, { variables: new Map(variables), isUncertain: true });
      this.#hasReturned = false;
      this.#list(nodes);
      mayReturn ||= this.#hasReturned !== false;
      for (const name of new Set([...variables.keys(), ...state.variables.keys()])) {
        const [old, value = ''] = [variables.get(name), state.variables.get(name)];
        const unknown = unresolved(name === '@' ? 'arguments' : name);
        const added = isArray(value) ? arrayOf([unknown]) : unknown;
        if (value === old || changed.get(name) === added) continue;
        const kept =
          old?.includes('-') && value.startsWith(old) ? old + (/^\s/.exec(value.slice(old.length)) ?? '') : '';
        changed.set(name, kept + added);
      }
      if (branches.length > 1) state.directory = directory;
    }
    restore(variables, changed);
    Object.assign(state, { variables, isUncertain });
    this.#hasReturned = mayReturn ? undefined : false;
  }

  #test(words: Words): Status {
    const [first, second = '', third] = words;
    if (first === '!') return not(this.#test(words.slice(1)));
    if (words.length > 3 || words.some((word) => isUnresolved(word) || /[*?]/.test(word))) return undefined;
    if (words.length < 2) return Boolean(first);
    if (/^(==?|!=)$/.test(second)) return (first === third) === (second !== '!=');
    if (first === '-n' || first === '-z') return (second === '') === (first === '-z');
    return /^-[efr]$/.test(first ?? '') && filesOf(this.#state).read(second) !== undefined ? true : undefined;
  }

  #assign(assignments: readonly Assignment[]): void {
    const { variables, unexported, exportsAll } = this.#state;
    for (const { name, value, append } of assignments) {
      const added =
        value.type === 'ArrayValue'
          ? arrayOf(value.elements.flatMap(({ text }) => this.#fields(text)))
          : expandValue(value.text, variables);
      this.#spend(added.length / 100);
      if (exportsAll) unexported.delete(name);
      else if (!variables.has(name)) unexported.add(name);
      variables.set(name, (append ? (variables.get(name) ?? '') : '') + added);
    }
  }

  #fields(text: string): string[] {
    const fields = expandFields(text, this.#state.variables);
    this.#spend(fields.length + fields.join('').length / 100);
    return fields;
  }

  #declare(keyword: string, operands: Words): Status {
    const { variables, unexported } = this.#state;
    const has = (option: string) => operands.some((text) => text.startsWith('-') && text.includes(option));
    for (const text of operands.filter((operand) => !operand.startsWith('-'))) {
      const [, name = '', assigns] = /^["']?(\w+)(\+?=)?/.exec(text) ?? [];
      const isLocal = keyword !== 'export' && keyword !== 'readonly' && !has('g');
      if (isLocal && !this.#hidden.has(name)) this.#hidden.set(name, variables.get(name));
      if (name === '') this.#state.left[keyword] = 'sets variables that are not resolved';
      else if (assigns) this.#list(parse(text.replace(/^(["'])(\w+=)/, '$2$1')).commands);
      else if (keyword === 'local') variables.set(name, '');
      if (keyword === 'export' || has('x')) unexported.delete(name);
    }
    return true;
  }

  #command({ name, prefix, args, redirects }: Command): Status {
    const state = this.#state;
    if (name && DECLARATIONS.includes(name.text))
      return this.#declare(
        name.text,
        args.map(({ text }) => text),
      );
    const words = name ? [name, ...args].flatMap(({ text }) => this.#fields(text)) : [];
    if (words[0] === 'sudo' && /^\w+$/.test(words[1] ?? '')) words.shift();
    // Assignments before a command are for that command alone.
    const assignments = prefix.filter((item) => item.type === 'Assignment');
    const outer = (name ? assignments : []).map(({ name }) => [name, state.variables.get(name)] as const);
    this.#assign(assignments);
    const exported = outer.filter(([variable]) => state.unexported.delete(variable));
    followOutput(redirects, words, state);
    const status = name ? this.#run(words) : true;
    restore(state.variables, outer);
    for (const [variable, value] of exported) if (value !== undefined) state.unexported.add(variable);
    return status;
  }

  #run(words: Words): Status {
    const state = this.#state;
    const { variables, functions } = state;
    const [program = '', ...args] = words;
    const operands = args.filter((arg) => !arg.startsWith('-'));
    const definition = functions.get(program);
    if (definition !== undefined) {
      const [outer, call] = [this.#fields('"$@"'), new ShellScript(definition.script, state, this.#onCommand)];
      // Recursion is not followed.
      functions.delete(program);
      setArguments(variables, args);
      call.#visit(definition.body);
      setArguments(variables, outer);
      restore(variables, call.#hidden);
      functions.set(program, definition);
      return undefined;
    }
    if (program === '[' || program === 'test') return this.#test(args.filter((arg) => arg !== ']'));
    if (program === 'false') return false;
    if (program === 'return') this.#hasReturned = true;
    else if (program === 'set') this.#set(args);
    else if (program === 'cd') state.directory = operands[0] ? pathIn(state, operands[0]) : '';
    else if (program === 'shift') setArguments(variables, this.#fields('"$@"').slice(Number(args[0] ?? 1)));
    else if (program === 'unset') for (const variable of operands) variables.set(variable, '');
    else if (/^(read|let|getopts|mapfile|readarray)$/.test(program)) this.#forget(operands.join(' '));
    else if (!followFileCommand(program, args, state)) this.#onCommand(words, state);
    return /^(cat|cd|chmod|chown|cp|echo|mkdir|mv|sed|set|sleep|true)$/.test(program) ? true : undefined;
  }

  #set(args: Words): void {
    const [first = '-'] = args;
    const words = first === '--' ? args.slice(1) : args;
    // Entry points put a change of the user before their command, if they run as root.
    if (/^--$|^[^-+]/.test(first))
      setArguments(this.#state.variables, words.slice(/^(gosu|su-exec)$/.test(words[0] ?? '') ? 2 : 0));
    else if (args.some((arg) => /^[-+]\w*a|^allexport$/.test(arg))) this.#state.exportsAll = first.startsWith('-');
  }
}
