/** With `--message-size`, a protocol carries large values, while its clients and the history have short ones. */
import type { Data } from '../protocol.ts';

export interface ValueCodec {
  /** Returns an operation's argument with the large value. */
  expand(f: string, argument: Data): Data;
  /** Returns an outcome, an observation or a view with short values. */
  shorten<T>(report: T): T;
}
