/** The registry of built-in protocols, by the names used in `--protocol NAME` and in plans. */
import { aggregation } from './aggregation/aggregation.ts';
import { akka } from './akka/akka.ts';
import { antiEntropy } from './anti-entropy/anti-entropy.ts';
import { bracha } from './bracha/bracha.ts';
import { cassandra } from './cassandra/cassandra.ts';
import { consensus } from './consensus/consensus.ts';
import { consul } from './consul/consul.ts';
import { hybrid } from './hybrid/hybrid.ts';
import type { AnyProtocol } from './protocol.ts';
import { push } from './push/push.ts';
import { rumor } from './rumor/rumor.ts';
import { swim } from './swim/swim.ts';
import { textbookAkka } from './textbook/akka.ts';
import { textbookAntiEntropy } from './textbook/anti-entropy.ts';
import { textbookAveraging } from './textbook/averaging.ts';
import { textbookBroadcast } from './textbook/broadcast.ts';
import { textbookCassandra } from './textbook/cassandra.ts';
import { textbookConsensus } from './textbook/consensus.ts';
import { textbookConsul } from './textbook/consul.ts';
import { textbookHybrid } from './textbook/hybrid.ts';
import { textbookPush } from './textbook/push.ts';
import { textbookRumor } from './textbook/rumor.ts';
import { textbookSwim } from './textbook/swim.ts';

const ALL: readonly AnyProtocol[] = [
  swim,
  rumor,
  antiEntropy,
  bracha,
  cassandra,
  akka,
  consul,
  push,
  hybrid,
  aggregation,
  consensus,
];

/** Naive versions with deliberate flaws, which the checkers must find. Not for real use. */
const TEXTBOOK: readonly AnyProtocol[] = [
  textbookSwim,
  textbookRumor,
  textbookPush,
  textbookAntiEntropy,
  textbookBroadcast,
  textbookHybrid,
  textbookAveraging,
  textbookConsensus,
  textbookCassandra,
  textbookConsul,
  textbookAkka,
];

/** In the order shown to users. */
export const protocols: ReadonlyMap<string, AnyProtocol> = new Map(
  [...ALL, ...TEXTBOOK].map((protocol) => [protocol.name, protocol]),
);
