/** Reads the container of a Dockerfile, by the rules of BuildKit's parser. */
import type { ServerFiles } from '../../../../../domain/model/systems/command-line.ts';
import { refusingIgnored } from './dockerignore.ts';
import { followFileCommand } from './file-commands.ts';
import { type Container, forkState, newState, noteStopSignal, pathIn } from './process-state.ts';
import { filesOfImage, NO_FILES, withCopy } from './server-files.ts';
import { ShellScript } from './shell-script.ts';
import { expandQuoted, expandValue, parseAssignment, quotedWords, type Variables } from './variables.ts';

interface Instruction {
  readonly name: string;
  readonly value: string;
  /** The first here-document. A quoted one is not expanded. */
  readonly document?: { readonly text: string; readonly isQuoted: boolean } | undefined;
}

const IGNORED_LINE = /^\s*(#|$)/;
const CONTINUATION = /(?<!\\)\\[ \t]*$/;
const HERE_DOCUMENT = /(?<=^|\s)\d*<<(-?)(["']?)(\w+)\2/g;
/** Directives are the first lines of a file. */
const OTHER_ESCAPE = /^(\s*#\s*\w+\s*=.*\n)*?\s*#\s*escape\s*=\s*`/i;

/**
 * A continued line is joined without a space. Comments and empty lines within it are dropped, but not those of a
 * here-document.
 */
function* instructionsOf(text: string): Generator<Instruction> {
  const lines = text.split('\n').values();
  let joined = '';
  for (const line of lines) {
    if (IGNORED_LINE.test(line)) continue;
    joined += line.replace(CONTINUATION, '');
    if (CONTINUATION.test(line)) continue;
    const instruction = instructionOf(joined);
    const markers = /^(RUN|COPY|ADD)$/.test(instruction.name) ? [...instruction.value.matchAll(HERE_DOCUMENT)] : [];
    const [document] = markers.map(([, stripsTabs, quote, end]) => {
      let body = '';
      for (let next = lines.next(); !next.done; next = lines.next()) {
        const own = stripsTabs ? next.value.replace(/^\t+/, '') : next.value;
        if (own === end) break;
        body += `${own}\n`;
      }
      return { text: body, isQuoted: quote !== '' };
    });
    yield { ...instruction, document };
    joined = '';
  }
  if (joined !== '') yield instructionOf(joined);
}

function instructionOf(line: string): Instruction {
  const [name = '', value = ''] = line.trim().split(/\s+(.*)/s);
  return { name: name.toUpperCase(), value };
}

export function isDockerfile(text: string): boolean {
  for (const { name, value } of instructionsOf(text)) if (name !== 'ARG') return name === 'FROM' && value !== '';
  return false;
}

/** Anything but a JSON array of strings is the shell form. */
function execFormOf(value: string): string[] | undefined {
  try {
    const list: unknown = JSON.parse(value);
    return Array.isArray(list) && list.every((word) => typeof word === 'string') ? list : undefined;
  } catch {
    return undefined;
  }
}

interface Stage {
  container: Container;
  /** The container does not get these variables. */
  readonly buildArguments: Variables;
  hasOwnCommand: boolean;
  hasTriggers?: boolean;
}

/** Reads the last stage. */
export function containerOfDockerfile(text: string, files: ServerFiles, fileName = 'Dockerfile'): Container {
  if (OTHER_ESCAPE.test(text)) throw new Error('it has an escape directive, as for Windows, which is not supported');
  const context = refusingIgnored(files, fileName);
  const ofImage = (image: string): Stage => ({
    container: { name: '', image, entrypoint: [], args: [], state: newState(filesOfImage(files)) },
    buildArguments: new Map(),
    hasOwnCommand: false,
  });
  const stages = new Map<string, Stage>();
  let stage = ofImage('');
  /** Those before the first FROM. A stage sees one only if it declares it again. */
  const globals = stage.buildArguments;
  let count = 0;
  for (const instruction of instructionsOf(text)) {
    if (instruction.name !== 'FROM') {
      follow(instruction, stage, { globals, stages, context });
      continue;
    }
    const [image = '', , name] = wordsOf(instruction.value, new Map(globals));
    const base = /^\d+$/.test(image) ? undefined : stages.get(image.toLowerCase());
    if (base?.hasTriggers) throw new Error(`its stage ${image} has ONBUILD instructions, which are not supported`);
    stage = ofImage(image);
    if (base !== undefined) {
      const container = { ...base.container, state: forkState(base.container.state) };
      stage = { ...stage, container, buildArguments: new Map(base.buildArguments) };
    }
    for (const key of [String(count++), name?.toLowerCase() ?? []].flat()) stages.set(key, stage);
  }
  return stage.container;
}

/** Leaves out flags such as `--from=build`. */
const wordsOf = (value: string, variables: Variables): string[] =>
  (execFormOf(value) ?? quotedWords(value.replace(/^(--\S+\s+)+/, ''))).map((word) => expandValue(word, variables));

interface Build {
  readonly globals: Variables;
  readonly stages: ReadonlyMap<string, Stage>;
  readonly context: ServerFiles;
}

function follow({ name, value, document }: Instruction, stage: Stage, { globals, stages, context }: Build): void {
  const { container, buildArguments } = stage;
  const { state } = container;
  const variables = new Map([...buildArguments, ...state.variables]);
  const list = execFormOf(value);
  const command = list ?? ['sh', '-c', value];
  if (name === 'ENTRYPOINT')
    stage.container = { ...container, entrypoint: command, args: stage.hasOwnCommand ? container.args : [] };
  else if (name === 'CMD') Object.assign(stage, { container: { ...container, args: command }, hasOwnCommand: true });
  else if (name === 'ONBUILD') stage.hasTriggers = true;
  else if (name === 'WORKDIR') state.directory = pathIn(state, expandValue(value, variables));
  else if (name === 'STOPSIGNAL') noteStopSignal(state, name, expandValue(value, variables));
  else if (name === 'RUN' && list) followFileCommand(list[0] ?? '', list.slice(1), state);
  else if (name === 'RUN') {
    const shell = { ...forkState(state), variables };
    const script = value.replace(/^(--\S+\s+)+/, '');
    const end = [...script.matchAll(HERE_DOCUMENT)][0]?.[3];
    const whole = document === undefined ? script : `${script}\n${document.text}${end}\n`;
    new ShellScript((script.startsWith('<<') && document?.text) || whole, shell, () => {}).follow();
    state.files = shell.files;
  } else if (name === 'ENV') {
    const [, key, rest = ''] = /^([^\s=]+)\s+(.*)$/s.exec(value) ?? [];
    if (key !== undefined) state.variables.set(key, expandValue(rest, variables));
    else for (const word of wordsOf(value, variables)) state.variables.set(...parseAssignment(word));
  } else if (name === 'ARG') {
    for (const word of wordsOf(value, variables)) {
      const [key, given] = parseAssignment(word);
      buildArguments.set(key, globals.get(word) ?? buildArguments.get(word) ?? given);
    }
  } else if (name === 'COPY' || name === 'ADD') {
    const from = /--from=(\S+)/.exec(value)?.[1]?.toLowerCase();
    const origin = from === undefined ? context : (stages.get(from)?.container.state.files ?? NO_FILES);
    const read = (): string | undefined =>
      document && (document.isQuoted ? document.text : expandQuoted(document.text, variables));
    const words = wordsOf(value, variables);
    for (const source of words.slice(0, -1))
      state.files = withCopy(
        state.files,
        pathIn(state, words.at(-1) ?? ''),
        document ? { ...NO_FILES, read } : origin,
        `./${source}`,
      );
  }
}
