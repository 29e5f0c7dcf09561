/** The legend of the cluster diagram. */

import { kindColour, kindMark } from '../draw/canvas.ts';
import { isLargeCluster } from '../draw/cluster-canvas.ts';
import { showsMemberView } from '../draw/member.ts';
import { isClockFault } from '../fault-labels.ts';
import { el } from '../page/dom.ts';
import type { PlaybackState } from '../playback-state.ts';
import type { Recording } from '../recording.ts';

const STATUS_MARKS = [
  ['', 'alive'],
  ['suspect', 'suspected'],
  ['dead', 'marked dead'],
] as const;
const LARGE_CLUSTER_MARKS = [
  ['disc', 'alive'],
  ['triangle', 'suspected'],
  ['square', 'marked dead'],
  ['none', 'down'],
] as const;
const RUMOR_MARKS = [
  ['heard', 'received'],
  ['none', 'not received'],
] as const;

export function legendOf({ tracksRumor, kinds, faults, members }: Recording): Node[] {
  const messages = [
    [tracksRumor ? 'thick heard' : 'thick', tracksRumor ? 'first delivery' : 'message that changed a view'],
  ];
  const marks = [
    ...(tracksRumor ? RUMOR_MARKS : isLargeCluster(members.length) ? LARGE_CLUSTER_MARKS : STATUS_MARKS),
    ...(kinds.length === 0 ? [] : messages),
  ];
  if (faults.some(isClockFault) && !isLargeCluster(members.length)) marks.push(['clock', 'clock skew']);
  return marks.map(([mark, text = '']) => el('li', {}, el('i', { className: `mark ${mark}` }), text));
}

export function messageKindLegend({ kinds }: Recording): Node[] {
  return kinds.map((kind, index) => {
    const mark = el('i', {}, kindMark(index));
    mark.style.color = kindColour(index);
    return el('li', {}, kind, mark);
  });
}

/** Returns the legend heading, which says whose view is drawn. */
export function viewText(playback: PlaybackState, selected: number): string {
  if (playback.run.tracksRumor) return '';
  if (showsMemberView(playback, selected)) return `View of ${playback.name(selected)}`;
  return isLargeCluster(playback.n)
    ? 'Each member’s status in the others’ views'
    : 'Around each member: its status in the others’ views';
}
