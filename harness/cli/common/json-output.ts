/** `--json` for a command whose steps print as they go. */

import { withMaskedSettings } from '../../../domain/model/plans/masked-settings.ts';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import type { CliIo } from './io.ts';

export interface JsonOutput {
  /** For all text. With `--json`, its stdout is stderr. */
  readonly io: CliIo;
  /** Prints the result with `--json`, and nothing otherwise. */
  printJson(result: object): void;
}

export function jsonOutput(io: CliIo, json: boolean | undefined): JsonOutput {
  if (json !== true) return { io, printJson: () => undefined };
  return {
    io: { ...io, stdout: io.stderr },
    printJson: (result) => void io.stdout.write(jsonLine(result)),
  };
}

/** Formats a result for `--json`, with the version that produced it. */
export const jsonLine = (result: object): string =>
  `${JSON.stringify({ ...result, hearsay: HEARSAY_VERSION }, withMaskedSettings)}\n`;
