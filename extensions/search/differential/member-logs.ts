/** Reads what the members of a run log: how often each warning occurs, and where a Go program panicked. */
import { quoteOutput } from '../../../harness/util/mask.ts';

const MAX_TEMPLATE_LENGTH = 160;
const MAX_TEMPLATES = 100;
const MAX_LINE_LENGTH = 1000;
const LEVEL = /(?:\[|\blevel"?[=:]"?)(err|warn)/i;
const PANIC = /^(panic|fatal error): /;
/** A function of a stack trace in package main, or in one with a host name, and so not of the standard library. */
const OWN_FRAME = /^(?:(?=main\.)|[\w-]+\.[\w.-]+\/(?:\S*\/)?)(\S+)\([^()]*\)$/;

/** Replaces quoted values, and every word with a digit: times, line numbers, addresses and the names of members. */
export function templateOf(text: string, maxLength = MAX_TEMPLATE_LENGTH): string {
  const template = text
    .replace(/(=?)"[^"]*"/g, (quoted, equals) => (equals === '' ? '0' : quoted))
    .replace(/[^\s"=()[\],]+/g, (word) => (/\d/.test(word) ? '#' : word))
    .replace(/#(?:,? #)+/g, '#')
    .replace(/^# /, '');
  return template.length <= maxLength ? template : `${template.slice(0, maxLength).replace(/ \S*$/, '')} ...`;
}

/** Go numbers the closures of a function, so adding one renames the others. */
export const withoutClosures = (name: string): string => name.replace(/\.(func|gowrap|deferwrap)\d+(\.\d+)*/g, '');

interface Panic {
  readonly message: string;
  frame?: string | undefined;
  isComplete?: boolean;
}

/**
 * A deferred function that panics again is on top of the stack. The original panic is the lowest one of that goroutine.
 */
function readFrame(panic: Panic, line: string): void {
  if (line.startsWith('panic(')) panic.frame = undefined;
  else if (line === '') panic.isComplete = panic.frame !== undefined;
  else panic.frame ??= OWN_FRAME.exec(line)?.[1];
}

export interface LogCounts {
  readonly lines: number;
  readonly errors: number;
  /** Warnings and errors, by template. */
  readonly warnings: ReadonlyMap<string, number>;
}

export class MemberLogs {
  readonly #counts = { lines: 0, errors: 0, warnings: new Map<string, number>() };
  readonly #unfinished = new Map<string, string>();
  readonly #panics = new Map<string, Panic>();

  write(member: string, text: string): void {
    const lines = `${this.#unfinished.get(member) ?? ''}${text}`
      .split('\n')
      .map((line) => quoteOutput(line, MAX_LINE_LENGTH));
    this.#unfinished.set(member, lines.pop() ?? '');
    for (const line of lines) this.#read(member, line);
  }

  /** Returns the counts so far. */
  snapshot(): LogCounts {
    return { ...this.#counts, warnings: new Map(this.#counts.warnings) };
  }

  /** Describes the panic that ended the member's process, if one did. */
  takePanic(member: string): string | undefined {
    const { message, frame } = this.#panics.get(member) ?? {};
    this.#panics.delete(member);
    return frame === undefined ? message : `${message} in ${withoutClosures(frame)}`;
  }

  #read(member: string, line: string): void {
    this.#counts.lines++;
    const panic = this.#panics.get(member);
    if (PANIC.test(line)) this.#panics.set(member, { message: templateOf(line) });
    else if (panic !== undefined && !panic.isComplete) readFrame(panic, line);
    const level = LEVEL.exec(line)?.[1]?.toLowerCase();
    if (level === undefined) return;
    if (level === 'err') this.#counts.errors++;
    const [template, { warnings }] = [templateOf(line), this.#counts];
    if (warnings.has(template) || warnings.size < MAX_TEMPLATES)
      warnings.set(template, (warnings.get(template) ?? 0) + 1);
  }
}
