/** A command's I/O other than files: two streams and the environment. Tests inject their own. */

import { styleText } from 'node:util';
import type { Terminal } from '../../../reports/terminal/layout.ts';
import { UserError } from '../../../util/errors.ts';

export interface TextStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

export interface CliIo {
  readonly stdout: TextStream;
  readonly stderr: TextStream;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

type Style = Parameters<typeof styleText>[0];

/** Colours text, unless the stream is not a terminal or NO_COLOR is set (https://no-color.org). */
export type Paint = (style: Style, text: string) => string;

export function createPaint(io: CliIo, stream: TextStream): Paint {
  if (!isInteractive(stream) || io.environment.NO_COLOR) return (_style, text) => text;
  return (style, text) => styleText(style, text, { validateStream: false });
}

export function terminalOf(io: CliIo, stream: TextStream, isVerbose?: boolean): Terminal {
  return { paint: createPaint(io, stream), columns: widthOf(stream), isVerbose };
}

export interface FormatFlags {
  readonly json?: true | undefined;
  readonly markdown?: true | undefined;
}

export function checkOneFormat({ json, markdown }: FormatFlags): void {
  if (!(json && markdown)) return;
  throw new UserError('--json and --markdown both print to stdout', undefined, 'use --json and read summary.md');
}

/** Returns the stream for the terminal summary: stderr if another format takes stdout. */
export function textStreamOf(io: CliIo, { json, markdown }: FormatFlags): TextStream {
  return json || markdown ? io.stderr : io.stdout;
}

/** Whether the stream is a terminal, and so supports cursor control. */
export function isInteractive(stream: TextStream): boolean {
  return stream.isTTY === true;
}

/** Returns the line width in characters. Some terminals and CI systems report 0, meaning unknown. */
export function widthOf({ columns }: TextStream, fallback = 100): number {
  return columns !== undefined && columns > 0 ? columns : fallback;
}

/** The callback through which a command sets its exit code. */
export type Finish = (code: number) => void;
