/** The verdict panel. Anomalies that no guarantee covers are listed first, so that they cannot hide behind "valid". */

import { unclaimedAnomalies, whyPartlyChecked } from '../../../../domain/model/results/verdict-display.ts';
import type { PropertyResult } from '../../../../domain/model/verdict.ts';
import { runDisplay } from '../../../../reports/summary/guarantees.ts';
import { reasonOf } from '../../../../reports/summary/properties.ts';
import { sentence } from '../../../../util/format.ts';
import { namesOf, runSuffix } from '../fault-labels.ts';
import { el, note } from '../page/dom.ts';
import { PlaybackState } from '../playback-state.ts';
import type { RecordedVerdict, Recording } from '../recording.ts';

/** Row kinds, most severe first. An `anomaly` is a violation that no guarantee covers. */
const KINDS = ['invalid', 'anomaly', 'unknown', 'valid'] as const;
type RowKind = (typeof KINDS)[number];
const SIGNS: Readonly<Record<RowKind, string>> = { invalid: '✗', anomaly: '!', unknown: '?', valid: '✓' };

/** Classifies a property for display. Undefined if it does not apply and had no violations. */
function kindOf({ verdict, violations }: PropertyResult): RowKind | undefined {
  if (verdict !== 'not-applicable') return verdict;
  return violations > 0 ? 'anomaly' : undefined;
}

export function verdictPanel(run: Recording): Node[] {
  const { analysis } = run;
  const title = el('h2', {}, `Verdict${runSuffix(run)}`);
  if (run.readyMs !== undefined) return [title, note('The checkers run when the simulation ends.')];
  if (analysis === undefined) return [title, note('This history was opened without a verdict.')];
  const { badge, anomalies } = badgeOf(run, analysis);
  const anomalyParagraphs = anomalies.map((text) => el('p', {}, sentence(text)));
  const rows = KINDS.flatMap((kind) =>
    analysis.properties.filter((property) => kindOf(property) === kind).map((property) => rowOf(property, kind)),
  );
  const hash = analysis.historyHash === '' ? [] : [note(`history hash ${analysis.historyHash.slice(0, 16)}`)];
  return [title, badge, ...anomalyParagraphs, el('ul', {}, ...rows), ...hash, ...comparisonBadge(run)];
}

/** Returns the verdict badge of the comparison run, if there is one. */
function comparisonBadge({ comparison }: Recording): Node[] {
  const analysis = comparison?.run.analysis;
  if (comparison === undefined || analysis === undefined) return [];
  return [el('p', {}, `${comparison.titles[1]}: `, badgeOf(comparison.run, analysis).badge)];
}

function badgeOf(run: Recording, analysis: RecordedVerdict): { badge: Node; anomalies: readonly string[] } {
  const { word, tone } = runDisplay(analysis);
  const anomalies = analysis.verdict === 'invalid' ? [] : anomalyTexts(run, analysis);
  // If any property is unknown, a guarantee may have been violated too, so keep the run's own verdict.
  const hasUnknown = analysis.properties.some(({ verdict }) => verdict === 'unknown');
  const [text, className] =
    !hasUnknown && anomalies.length > 0 ? ['violated, but not guaranteed', 'doubt'] : [word, tone];
  return { badge: el('span', { className: `badge ${className}` }, text), anomalies };
}

/** Describes the anomalies that no guarantee covers. False positives that last until the end come first. */
export function anomalyTexts(run: Recording, analysis: RecordedVerdict): readonly string[] {
  const end = new PlaybackState(run);
  end.seek(Number.POSITIVE_INFINITY);
  const falsePositives = run.tracksRumor ? [] : end.falsePositives();
  const are = falsePositives.length === 1 ? 'is running but' : 'are running but';
  const permanent =
    falsePositives.length === 0 ? [] : [`${namesOf(run.members, falsePositives)} ${are} marked dead at the end`];
  return [...permanent, ...unclaimedAnomalies(analysis)];
}

function rowOf(property: PropertyResult, kind: RowKind): HTMLElement {
  const finding = reasonOf(property);
  const sign = SIGNS[whyPartlyChecked(property) === undefined ? kind : 'anomaly'];
  const text = kind === 'invalid' ? (property.witness?.summary ?? finding) : finding;
  return el('li', {}, el('b', {}, `${sign} ${property.name}`), ` ${text}`);
}
