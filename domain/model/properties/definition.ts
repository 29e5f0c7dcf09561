/** Everything that hearsay knows about a property, apart from its checker. The first three fields are required. */

import type { Bounds } from '../../../impl/conditions.ts';
import type { PropertyName } from '../../../impl/property-name.ts';

export interface PropertyDefinition extends Testing, Excuses, Reporting {
  /** What must hold, in one line. */
  readonly doc: string;
  /** Describes a violation in a short sentence. Stored summaries have this text, so a released one stays. */
  readonly violated: string;
  /**
   * The forms that a violation can take, each with its meaning. The first is the default of an expected failure. Users'
   * files name them, so a released form keeps its name and its meaning. Empty if the property is never `invalid`.
   */
  readonly forms: Readonly<Record<string, string>>;
}

export type PropertyDefinitions = { readonly [Name in PropertyName]?: PropertyDefinition };

/** `any` is every fault but a Byzantine member. A `deployment` stops members on purpose, and a `crash` does not. */
export type FaultClass = 'any' | 'byzantine' | 'clock' | 'leave' | 'crash' | 'deployment';

/** What a run needs in order to check it. */
interface Testing {
  /** The workloads that exercise it. */
  readonly workloads?: readonly string[];
  /**
   * An adapter can claim it if it has one of these workloads: any adapter if the list is empty, and with `clients` one
   * that has client operations. Undefined if only a protocol reports what the checker reads.
   */
  readonly adapterNeeds?: readonly string[] | 'clients';
  /** `doctor` suggests it for every adapter. */
  readonly isSuggested?: true;
  /** The faults that are meant to test it. A run that has one and leaves it unchecked says so. */
  readonly testedBy?: readonly FaultClass[];
  /** A search can test it only with one of these kinds of fault, as `--faults` names them. */
  readonly needsFault?: readonly string[];
  /** It needs no claim, and only some trials of a search test it. */
  readonly isOccasional?: true;
  /** It is unknown if a fault had no effect. That is common in random plans, so a search ignores it. */
  readonly needsFaultEffect?: true;
  /** What a trial waits for before it ends early: equal final states, or the bound of refutation. */
  readonly waitsFor?: 'final-state' | 'refutation';
}

/** What decides whether a violation is excused. */
interface Excuses {
  /**
   * What the checker judges. With `views`, a member that stopped responding is exempt. `deliveries` makes a real system
   * report them. `writes` is untested if no write reached a member. `processes` fails if a member is down or hung.
   */
  readonly checks?: 'views' | 'deliveries' | 'writes' | 'processes';
  /** Members must find each other, so it shares the exemptions of the membership protocol and of the topology. */
  readonly needsConnectivity?: true;
  /** It holds whichever peers a member is given, and so even if Byzantine members break the membership protocol. */
  readonly isIndependentOfPeers?: true;
  /**
   * The forms that fail a run even if a real system has more Byzantine members than it tolerates: those that unmodified
   * code cannot cause, and those from which correct members do not recover. Other harm to data is then excused.
   */
  readonly inexcusable?: readonly string[];
  /**
   * It is checked again once the run is back inside the fault model. By default it is not, since the members' state may
   * stay damaged. With `without-versions`, that applies only if keys have no versions.
   */
  readonly recovers?: 'always' | 'without-versions';
  /** The bounds that the checker reads. A violation is unknown if a setting that could not be read may widen one. */
  readonly bounds?: readonly (keyof Bounds)[];
  /** Without `bounds`: the one on which a late violation rests. Defaults to `convergenceMs`, which ends the run. */
  readonly lateBound?: keyof Bounds;
  /** Its violations are false positives, so timeouts that are shorter than assumed would explain them too. */
  readonly isFalsePositive?: true;
}

/** How results rank and describe it. */
interface Reporting {
  /** What it means that it holds, if its name does not say so. */
  readonly held?: string;
  /**
   * What a violation does to data, which ranks it first. Lost and corrupt data are findings even if no claim rules them
   * out. An `anomaly`, such as a stale read or a missed delivery, is expected of gossip that claims nothing else.
   */
  readonly harm?: 'lost-data' | 'corrupt-data' | 'anomaly';
  /**
   * A violation is shown as a symptom of these: any member that is down or hung, such a member if the violation names
   * it, views that stay apart, or sequences of deliveries that diverge.
   */
  readonly followsFrom?: readonly ('any-failed-member' | 'named-failed-member' | 'split' | 'fork')[];
  /** Its reason already counts the data that did not reach all members. */
  readonly countsUndelivered?: true;
  /** The first screen of a run shows it for every subject, with the reason if it was not checked. */
  readonly isMain?: true;
}
