/** Recognizes the lines of the panics and stack traces of Go, Node, the JVM, Python, Rust and Erlang. */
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
