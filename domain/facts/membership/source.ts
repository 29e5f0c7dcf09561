/** What the quality of service of one failure detector is derived from. */
import type { Stalls } from '../timeline/stalls.ts';
import type { Timeline } from '../timeline.ts';
import type { ViewHistory } from '../views.ts';
import type { ReportedEntries } from './reported-entries.ts';
import type { Separations } from './separations.ts';

export interface MembershipSource {
  readonly views: ViewHistory;
  readonly entries: ReportedEntries | undefined;
  readonly timeline: Timeline;
  readonly separations: Separations;
  /** Left out as observers, and as subjects of suspicions: they need not follow the protocol. */
  readonly byzantine: ReadonlySet<string>;
  /** A real system's Byzantine members. Their exits are no crashes to detect. */
  readonly copied?: ReadonlySet<string>;
  /** By the id of a step's fault. As in the wait `detected`, only the other members have to detect them. */
  readonly victims?: ReadonlyMap<string, readonly string[]>;
  /** Set to leave out the time and the mistakes that these stalls can explain. */
  readonly stalls?: Stalls | undefined;
}
