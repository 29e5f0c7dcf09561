/** Decides whether a line belongs to the message above it, and what it adds to that message. */
import type { Entry } from './log-entry.ts';
import * as traces from './stack-traces.ts';

const MAX_QUOTED_LINES = 4;

/** Adds the line to the entry if it belongs there. */
export function continues(entry: Entry, line: string): boolean {
  switch (entry.awaits) {
    case undefined: {
      const reason = traces.elixirReason(line);
      if (reason === undefined) return false;
      entry.text += `: ${reason}`;
      entry.awaits = 'elixir frames';
      break;
    }
    case 'elixir frames':
      if (!/^\s+[^\s\d]/.test(line)) return false;
      entry.frame ??= traces.elixirFunction(line);
      break;
    case 'indented text':
      if (!/^\s/.test(line) || traces.AT_FRAME.test(line)) return false;
      // Scopes hold the values of one request.
      if (/^\s+=> /.test(line)) return true;
      if (entry.lines.length < MAX_QUOTED_LINES) entry.text += line;
      break;
    case 'access':
    case 'other access':
      if (!traces.ACCESS_LINE.test(line)) return false;
      addAccess(entry, line);
      break;
    case 'backtrace': {
      if (!traces.RUST_BACKTRACE.test(line)) return false;
      const frame = traces.rustFunction(line);
      if (frame !== undefined && !entry.frame?.includes('::')) entry.frame = frame;
      return true;
    }
    case 'other goroutines':
      return traces.GO_STACK_LINE.test(line);
    case 'goroutine':
      if (!traces.GO_STACK_LINE.test(line)) return false;
      // A deferred function that panics again is on top of the stack. The original panic is the lowest one.
      if (line.startsWith('panic(')) [entry.frame, entry.certainFrame] = [undefined, undefined];
      entry.certainFrame ??= traces.goFunction(line);
      entry.frame ??= traces.ownGoFunction(line);
      if (line === '' && entry.certainFrame !== undefined) entry.awaits = 'other goroutines';
      break;
    case 'frames':
      if (!traces.AT_FRAME.test(line)) return false;
      entry.frame ??= traces.atFunction(line);
      break;
    case 'report':
      if (entry.text === '') entry.text = line;
      else if (!/^(?:\s|\*\* )/.test(line)) return false;
      else if (traces.ERLANG_REASON.test(line)) entry.text = `${entry.lines[1]} ${line.split(',', 1)[0]}`;
      else return true;
      break;
    case 'message':
      [entry.text, entry.awaits] = [line, 'backtrace'];
      break;
    case 'exception': {
      const text = line.replace(traces.MARGIN, '');
      // Python lists the innermost frame last.
      const frame = traces.pythonFunction(text);
      if (frame !== undefined) [entry.frame, entry.lines[1]] = [frame, line];
      if (text.startsWith(' ')) return true;
      // A kill or another thread may have cut the traceback short.
      if (!traces.PYTHON_EXCEPTION.test(text)) return false;
      [entry.text, entry.awaits] = [text, undefined];
    }
  }
  if (line !== '' && entry.lines.length < MAX_QUOTED_LINES) entry.lines.push(line);
  return true;
}

/** Either access of a race may come first, so its frame names both functions in alphabetical order. */
function addAccess(entry: Entry, line: string): void {
  if (traces.OTHER_ACCESS.test(line)) entry.awaits = 'access';
  const name = entry.awaits === 'access' ? traces.accessFunction(line) : undefined;
  if (name === undefined) return;
  entry.frame = [...new Set([entry.frame ?? name, name])].sort().join(' and ');
  entry.awaits = 'other access';
}
