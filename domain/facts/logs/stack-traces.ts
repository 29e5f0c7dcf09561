/** Recognizes the lines of the panics and stack traces of Go, Node, the JVM, Python, Rust, Erlang and sanitizers. */
import { withoutClosures } from './templates.ts';

export const GO_PANIC = /^(?:panic|fatal error): /;
export const GO_RACE = 'WARNING: DATA RACE';
export const GOROUTINE = /\bgoroutine \d+ [^[]{0,80}\[[^\]]{1,80}\]:$/;
/** Since Rust 1.73, the message is on the next line. */
export const RUST_PANIC = /^thread '.{0,100}?' (?:\(\d+\) )?panicked at (?:'(.*)', \S+$)?/;
export const PYTHON_TRACE = /Traceback \(most recent call last\):$/;
export const PYTHON_EXCEPTION = /^[\w.<>]+(?:: |:?$)/;
/** Begins each line of a Python exception group, and of a value of several lines in hclog. */
export const MARGIN = /^ +\| /;

export const ERLANG_REPORT = /^=([A-Z]+) REPORT==== /;
/** The other lines of a report hold the state of a process, which differs each time. */
export const ERLANG_REASON = /^\s+(?:exception \w+|reason): |^\*\* \{+\w+/;

/** A call, its location, or the line between two goroutines. */
export const GO_STACK_LINE = /^(?:$|\t|\S+\([^()]*\)$|created by |\[signal |goroutine \d)/;
/** A function in package main, or in one with a host name, and so not of the standard library. */
const GO_FRAME = /^(?:(?=main\.)|[\w-]+\.[\w.-]+\/(?:\S*\/)?)([^\s/]+)\([^()]*\)$/;

export function goFunction(line: string): string | undefined {
  const name = GO_FRAME.exec(line)?.[1];
  return name && withoutClosures(name);
}

/** A frame of Node or the JVM. Rust's tracing may put a similar line under every message. */
export const AT_FRAME = /^\s+at (?!\S+\.rs:\d+ on )(?:[^(]*\(.*\)|.*[^\d\s]:\d+:\d+)/;
const OF_RUNTIME = /\bnode:|\(<anonymous>\)|^\s+at (?:java|javax|jdk|sun|scala|kotlin)\./;

/** Leaves out the package, and the numbers of lambdas. */
export function atFunction(line: string): string | undefined {
  const name = OF_RUNTIME.test(line) ? undefined : /^\s+at (?:async |new )?([^\s(]+) ?[([]/.exec(line)?.[1];
  return name?.split('.').slice(-2).join('.').replace(/\$\d+/g, '');
}

export const pythonFunction = (line: string): string | undefined =>
  /\/lib\/python[\d.]+\/(?!\w+-packages)/.test(line) ? undefined : /^\s+File ".*", line \d+, in (\S+)/.exec(line)?.[1];

const GO_STANDARD =
  /^(?:bufio|bytes|compress|container|context|crypto|database|encoding|errors|fmt|hash|internal|io|iter|log|maps|math|net|os|path|reflect|regexp|runtime|slices|sort|strconv|strings|sync|syscall|testing|text|time|unicode|vendor)[./]/;

/** Also finds the functions of a module whose path has no host name. */
export function ownGoFunction(line: string): string | undefined {
  const name = GO_STANDARD.test(line) ? undefined : /^(?:\S*\/)?(\w+\.[^\s/]+)\([^()]*\)$/.exec(line)?.[1];
  return goFunction(line) ?? (name && withoutClosures(name));
}

/** The first line of a report by a sanitizer of LLVM or GCC. */
export const SANITIZER = /^(?:==\d+== ?)?(?:WARNING|ERROR): \w+Sanitizer: /;
/** The other lines of such a report, or of Go's race detector. */
export const ACCESS_LINE =
  /^(?:$|\s|(?:previous )?(?:atomic )?(?:read|write) (?:at|of) |(?:in)?direct leak |==\d+==(?:The|Hint))/i;
export const OTHER_ACCESS = /^\s*Previous /;
const NATIVE_FRAME = /^\s+#\d+ (?:0x\w+ in )?(?:\(anonymous namespace\)::)?([a-z_][\w:~]*)/i;
const OF_NATIVE_RUNTIME = /\b(?:std|core|alloc)::|lib[a-z]san|sanitizer_common|compiler-rt| __/;

export function accessFunction(line: string): string | undefined {
  const name = NATIVE_FRAME.exec(line)?.[1];
  if (name === undefined) return ownGoFunction(line.trim());
  return OF_NATIVE_RUNTIME.test(line.replace(/\(.*\) /, ' ')) ? undefined : name.replace(/::h[\da-f]{16}$/, '');
}

export const RUST_BACKTRACE = /^(?:stack backtrace:|\s+\d+: |\s+at \S+\.rs:)/;

/** Without a backtrace, only the file tells two panics with one message apart. */
export const rustFile = (line: string): string | undefined => /((?:\w{1,100}\/)?\w{1,100}\.rs):[\d:]+$/.exec(line)?.[1];

export const rustFunction = (line: string): string | undefined =>
  /^\s+\d+: +(?:0x\w+ - )?<?(?!(?:std|core|alloc|__rustc)::)(\w+(?:::(?!h[\da-f]{16})\w+)+)/.exec(line)?.[1];

/** Ends before the data that it quotes, which differs each time. */
export const elixirReason = (line: string): string | undefined =>
  /^\*\* (\([\w.]+\) (?:(?!: )[^,%[(])*)/.exec(line)?.[1];

export const elixirFunction = (line: string): string | undefined =>
  /^\s+(?:\((?!elixir|stdlib|kernel|erts)[^)]+\) )?\S+:\d+: (?:anonymous fn\/\d+ in )?(\S+)\/\d+$/.exec(line)?.[1];
