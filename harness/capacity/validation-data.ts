/**
 * Every comparison of a model with a real system, and of a fit with a larger cluster. tools/capacity/README.md has
 * the commands.
 */

export type Aspect =
  'mean bandwidth' | 'peak' | 'failure detection' | 'dissemination' | 'partition recovery' | 'false positives';

export interface Comparison {
  readonly aspect: Aspect;
  readonly reference: string;
  /** Medians, in bytes per second, ms, or per member-hour. */
  readonly hearsay: number;
  readonly actual: number;
  /** The commit at which the reference was measured, if that was before the metrics were corrected. */
  readonly release?: string;
  /** The reference is a paper whose setup is only approximated, so it neither passes nor fails the model. */
  readonly isPublished?: true;
}

export interface Validation {
  /** The model against real systems. */
  readonly model?: readonly Comparison[];
  /** Extrapolations against clusters of that size. */
  readonly fit?: readonly Comparison[];
  /** What it leaves out, without a full stop. */
  readonly limits?: { readonly [aspect in Aspect]?: string };
}

const OLD = { release: '0.3' } as const;

function against(
  reference: string,
  rows: readonly (readonly [Aspect, hearsay: number, actual: number])[],
  more = {},
): Comparison[] {
  return rows.map(([aspect, hearsay, actual]) => ({ aspect, reference, hearsay, actual, ...more }));
}

/** By protocol. */
export const MODELS: Readonly<Record<string, Validation>> = {
  consul: {
    model: [
      ...against('Serf 0.11.0, 10 members', [
        ['mean bandwidth', 235, 255],
        ['failure detection', 6020, 7240],
        ['partition recovery', 1330, 3610],
      ]),
      ...against('Serf 0.11.0, 48 members, on the wire', [
        ['mean bandwidth', 297, 317],
        ['peak', 6350, 8230],
        ['failure detection', 9440, 9170],
      ]),
      ...against('Consul 1.14.11, 5 members, UDP only', [['mean bandwidth', 202, 238]]),
      ...against('Consul 1.14.11, 5 members', [
        ['failure detection', 5660, 5280],
        ['partition recovery', 2510, 1380],
      ]),
      ...against('Consul 1.14.11, 5 members, 30 % loss, busy host', [['false positives', 0, 9.6]]),
      ...against('memberlist, 1,000 members (Rapid paper)', [['mean bandwidth', 544, 640]], { isPublished: true }),
    ],
    fit: [
      ...against('a simulation of 150 members', [
        ['mean bandwidth', 514, 521],
        ['failure detection', 10_500, 10_400],
      ]),
      ...against('a simulation of 300 members', [
        ['mean bandwidth', 633, 644],
        ['failure detection', 11_600, 11_400],
      ]),
      ...against('a simulation of 500 members', [
        ['mean bandwidth', 848, 862],
        ['failure detection', 12_400, 12_600],
      ]),
    ],
    limits: {
      'mean bandwidth':
        "the model is of Consul's gossip alone, without servers and Raft; --system consul includes them",
    },
  },
  aggregation: { fit: against('a simulation of 150 members', [['mean bandwidth', 1364, 885]]) },
  cassandra: {
    model: against(
      'Cassandra, 5 members',
      [
        ['mean bandwidth', 300, 1000],
        ['failure detection', 22_000, 18_000],
        ['partition recovery', 700, 2000],
      ],
      OLD,
    ),
  },
  akka: {
    model: against(
      'Pekko, 5 members',
      [
        ['mean bandwidth', 490, 2800],
        ['failure detection', 5700, 5300],
        ['partition recovery', 2300, 8000],
      ],
      OLD,
    ),
  },
};

/** By built-in adapter. */
export const SYSTEMS: Readonly<Record<string, Validation>> = {
  redis: {
    limits: {
      'mean bandwidth':
        'from 40 members on, each Redis message gossips about a tenth of all members. Small clusters hardly show this quadratic term, so the fit can be too low for hundreds of members',
    },
  },
};
