/** Follows what commands and redirections do to files. */
import { basename } from 'node:path';
import type { Redirection } from 'unbash';
import { type ProcessState, pathIn, type Words } from './process-state.ts';
import { MAX_FILE_BYTES, withCopy, withFile } from './server-files.ts';
import { expandQuoted, expandValue, substitute } from './variables.ts';

/** Returns whether the command is one that copies or edits files. */
export function followFileCommand(program: string, args: Words, state: ProcessState): boolean {
  const operands = args.filter((arg, index) => !arg.startsWith('-') && !/^-[mog]$/.test(args[index - 1] ?? ''));
  const isInPlace = /^(sed|perl|g?awk|yq)$/.test(program) && args.some((arg) => /^-(\w*i|-in-?place)/.test(arg));
  if (/^(cp|mv|ln|install|rsync)$/.test(program) && !(program === 'install' && args.includes('-d')))
    for (const source of operands.slice(0, -1))
      copy(pathIn(state, source), pathIn(state, operands.at(-1) ?? ''), state);
  else if (isInPlace || /^(tee|sponge|patch|ed)$/.test(program)) edit(operands, state);
  else return false;
  return true;
}

/** A single substitution of a word that the file does not have changes nothing. */
function edit(operands: Words, state: ProcessState): void {
  const [, , word] = (operands.length === 2 && /^s(\W)([A-Za-z]\w*)\1[^;\n]*$/.exec(operands[0] ?? '')) || [];
  for (const path of operands)
    if (word === undefined || state.files.read(pathIn(state, path))?.includes(word)) state.edited.add(basename(path));
}

function copy(source: string, target: string, state: ProcessState): void {
  const isInDoubt = state.isUncertain && state.files.read(target) !== state.files.read(source);
  if (isInDoubt || state.edited.has(basename(source))) state.edited.add(basename(target));
  if (!isInDoubt || state.files.read(target) === undefined)
    state.files = withCopy(state.files, target, state.files, source);
}

const isStandardOutput = (descriptor: Redirection['descriptor']): boolean =>
  descriptor === undefined || (descriptor.type === 'FileDescriptor' && descriptor.value === 1);

/** `words` is undefined for a compound command, whose output is unknown. */
export function followOutput(redirects: readonly Redirection[], words: Words | undefined, state: ProcessState): void {
  const output = redirects
    .filter((redirect) => redirect.type === 'Redirect')
    .find(({ operator, descriptor }) => /^&?>[>|]?$/.test(operator) && isStandardOutput(descriptor));
  const redirected = output === undefined ? [] : [expandValue(output.target?.text ?? '', state.variables)];
  const teed = words?.[0] === 'tee' ? words.slice(1).filter((word) => !word.startsWith('-')) : [];
  for (const path of teed) write(pathIn(state, path), undefined, false, state);
  for (const path of redirected.filter((target) => !target.startsWith('/dev/') || target.startsWith('/dev/shm/')))
    write(pathIn(state, path), words && outputOf(words, redirects, state), />>/.test(output?.operator ?? ''), state);
}

function write(path: string, text: string | undefined, appends: boolean, state: ProcessState): void {
  const old = state.files.read(path);
  if (text === undefined || state.isUncertain || (appends && old === undefined)) state.edited.add(basename(path));
  // The file must be listed in its directory, even if its text is unknown.
  if (text === undefined && old === undefined) state.files = withFile(state.files, path, undefined);
  if (text === undefined || (state.isUncertain && old !== undefined)) return;
  if ((old?.length ?? 0) + text.length > MAX_FILE_BYTES) throw new Error('it writes too large a file');
  state.files = withFile(state.files, path, appends ? (old ?? '') + text : text);
}

function outputOf([program = ':', ...args]: Words, redirects: readonly Redirection[], state: ProcessState) {
  const { variables, files, edited } = state;
  const read = (path = '') => (edited.has(basename(path)) ? undefined : files.read(pathIn(state, path)));
  if (program === ':') return '';
  if (program === 'echo') return args.some((arg) => /^-[en]+$|\\/.test(arg)) ? undefined : `${args.join(' ')}\n`;
  if (program === 'envsubst' && args.length === 0) {
    const input = redirects.filter((redirect) => redirect.type === 'Redirect').find(({ operator }) => operator === '<');
    const template = read(expandValue(input?.target?.text ?? '', variables));
    return template && substitute(template, /\$(\w+|\{\w+\})/g, (reference) => expandQuoted(reference, variables));
  }
  if (program !== 'cat' || args.length > 1) return undefined;
  const document = redirects.find((redirect) => redirect.type === 'HereDoc');
  if (document === undefined) return read(args[0]);
  const content = document.operator === '<<-' ? document.body.text.replace(/^\t+/gm, '') : document.body.text;
  return document.delimiter?.quoted ? content : expandQuoted(content, variables);
}
