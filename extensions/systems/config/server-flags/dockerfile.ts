/** Reads the container of a Dockerfile. */
import type { ServerFiles } from '../../../../harness/model/command-line.ts';
import { followFileCommand } from './file-commands.ts';
import { type Container, forkState, newState, noteStopSignal, pathIn } from './process-state.ts';
import { filesOfImage, NO_FILES, withCopy } from './server-files.ts';
import { ShellScript } from './shell-script.ts';
import { expandQuoted, interpolate, parseAssignment, splitWords, type Variables } from './variables.ts';
import { parseYaml, wordsOf } from './yaml-values.ts';

/** The second part is a here-document. */
const INSTRUCTION = /^[ \t]*([a-z]+)[ \t]+(.*<<-?(["']?)(\w+)\3.*\n([\s\S]*?)^\t*\4$|.*)/gim;

/** Reads the last stage. `text` has no comments or continued lines. */
export function containerOfDockerfile(text: string, context: ServerFiles): Container {
  const ofImage = (image: string): Container => ({
    name: '',
    image,
    entrypoint: [],
    args: [],
    state: newState(filesOfImage(context)),
  });
  const stages = new Map<string, Container>();
  /** The container does not get these variables. */
  const buildArguments: Variables = new Map();
  let [container, stage, hasOwnCommand] = [ofImage(''), '', false];
  for (const [, name = '', value = '', quote, , document] of text.matchAll(INSTRUCTION)) {
    const instruction = name.toUpperCase();
    const { state } = container;
    const variables = new Map([...buildArguments, ...state.variables]);
    const list = value.startsWith('[') ? parseYaml(value) : undefined;
    const command = list ? wordsOf(list) : ['sh', '-c', value];
    const line = value.replace(/^(--\S+\s+)+|\n.*/gs, '');
    const words = (list ? command : splitWords(line)).map((word) => interpolate(word, variables));
    const [first = '', ...others] = words;
    if (instruction === 'FROM') {
      const base = stages.set(stage, container).get(first);
      container = base ? { ...base, state: forkState(base.state) } : ofImage(first);
      [stage, hasOwnCommand] = [others[1] ?? String(stages.size - 1), false];
    }
    if (instruction === 'ENTRYPOINT')
      container = { ...container, entrypoint: command, args: hasOwnCommand ? container.args : [] };
    if (instruction === 'CMD') [container, hasOwnCommand] = [{ ...container, args: command }, true];
    if (instruction === 'WORKDIR') state.directory = pathIn(state, first);
    if (instruction === 'STOPSIGNAL') noteStopSignal(state, instruction, first);
    if (instruction === 'RUN' && list) followFileCommand(first, others, state);
    else if (instruction === 'RUN') {
      const shell = { ...forkState(state), variables };
      new ShellScript((first.startsWith('<<') && document) || value, shell, () => {}).follow();
      state.files = shell.files;
    }
    if (instruction === 'ENV' && !first.includes('=')) state.variables.set(first, others.join(' '));
    else if (instruction === 'ENV') for (const word of words) state.variables.set(...parseAssignment(word));
    if (instruction === 'ARG')
      for (const word of words) if (!buildArguments.has(word)) buildArguments.set(...parseAssignment(word));
    if (instruction === 'COPY' || instruction === 'ADD') {
      const from = /--from=(\S+)/.exec(value)?.[1];
      const origin = from === undefined ? context : (stages.get(from)?.state.files ?? NO_FILES);
      const files = document
        ? { ...NO_FILES, read: () => (quote ? document : expandQuoted(document, variables)) }
        : origin;
      for (const source of words.slice(0, -1))
        state.files = withCopy(state.files, pathIn(state, words.at(-1) ?? ''), files, `./${source}`);
    }
  }
  return container;
}
