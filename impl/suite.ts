/**
 * The protocols that `--protocol suite` runs together in each member, in this order. A run of them loads no other
 * protocol.
 */
import { aggregation } from './aggregation/aggregation.ts';
import { antiEntropy } from './anti-entropy/anti-entropy.ts';
import { bracha } from './bracha/bracha.ts';
import type { AnyProtocol } from './protocol.ts';
import { rumor } from './rumor/rumor.ts';
import { swim } from './swim/swim.ts';

export const suiteProtocols: ReadonlyMap<string, AnyProtocol> = new Map(
  [swim, rumor, antiEntropy, aggregation, bracha].map((protocol: AnyProtocol) => [protocol.name, protocol]),
);

export const SUITE: readonly string[] = [...suiteProtocols.keys()];
