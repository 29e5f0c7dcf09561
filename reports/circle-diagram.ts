/**
 * Draws a cluster snapshot as SVG, like `hearsay play`: a disc shows a member's real state, arcs around it the others'
 * views.
 */

import { at } from './circle/at.ts';
import { endsOf, type PartitionLine, type Position, positionsOf } from './circle/circle.ts';
import { ALIVE, DEAD, DOWN, LEFT, PAUSED, STATES, SUSPECT } from './circle/states.ts';
import { html, type Markup } from './html.ts';

/**
 * The cluster at one moment; `truth` is each member's real state. Members are indexes into `names`; state codes are
 * those of extensions/playground/view/recording.ts.
 */
export interface ClusterSnapshot {
  readonly names: readonly string[];
  readonly truth: ArrayLike<number>;
  readonly byzantine: readonly number[];
  readonly partitions: readonly PartitionLine[];
  viewOf(observer: number, subject: number): number;
}

/** Dimensions of the diagram. The circle is centred on (0, 0). */
export const CIRCLE = { width: 280, height: 196, radius: 68 } as const;
/** Above this many members there is no room for names and per-observer arcs. */
export const MAX_LABELLED_MEMBERS = 12;
const NAME_CHARACTERS = 8;
/** Arc thickness by status, so that the diagram is readable without colour. */
const ARC_THICKNESS = [
  [ALIVE, 2],
  [LEFT, 3],
  [SUSPECT, 5],
  [DEAD, 9],
] as const;

const round = (value: number): number => Math.round(value * 10) / 10;
const point = ({ x, y }: Position): string => `${round(x)} ${round(y)}`;
const scaled = ({ x, y }: Position, by: number): Position => ({ x: round(x * by), y: round(y * by) });

export const memberPositions = (n: number): readonly Position[] =>
  positionsOf(n).map((position) => scaled(position, CIRCLE.radius));

export function circleDiagram(snapshot: ClusterSnapshot): Markup {
  const n = snapshot.names.length;
  const partitions = snapshot.partitions.map(partitionSvg);
  if (n > MAX_LABELLED_MEMBERS) return html`${partitions}${largeClusterSvg(snapshot)}`;
  const positions = memberPositions(n);
  const bodyRadius = n > 8 ? 6 : 8;
  const members = positions.map((position, member) => [
    memberSvg(snapshot, member, position, bodyRadius),
    nameSvg(snapshot, member, position, bodyRadius),
  ]);
  return html`${partitions}${viewArcs(snapshot, positions, bodyRadius)}${members}`;
}

/** Draws a partition line. For a one-way partition, an arrow shows the direction that is still open. */
function partitionSvg(partition: PartitionLine): Markup {
  const [a, b] = endsOf(partition).map((end) => scaled(end, CIRCLE.radius + 18)) as [Position, Position];
  const middle = { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 };
  const degrees = round((Math.atan2(b.x - a.x, a.y - b.y) * 180) / Math.PI);
  const arrow = html`<path class="way" d="M-14 0h28m-6 -5l6 5l-6 5" transform="translate(${point(middle)}) rotate(${degrees})"/>`;
  return html`<path class="cut" d="M${point(a)}L${point(b)}"/>${partition.oneWay && arrow}`;
}

/** Draws each observer's view of a member as an arc on the side of that member that faces the observer. */
function viewArcs(snapshot: ClusterSnapshot, positions: readonly Position[], bodyRadius: number): Markup[] {
  const halfAngle = (Math.PI / positions.length) * 0.44;
  return ARC_THICKNESS.flatMap(([state, thickness]) => {
    const r = bodyRadius + 2 + thickness / 2;
    const arcs = positions.flatMap((position, subject) =>
      positions.flatMap((observerAt, observer) => {
        if (observer === subject || snapshot.viewOf(observer, subject) !== state) return [];
        const angle = Math.atan2(observerAt.y - position.y, observerAt.x - position.x);
        const end = (by: number): string =>
          point({ x: position.x + r * Math.cos(angle + by), y: position.y + r * Math.sin(angle + by) });
        return [`M${end(-halfAngle)}A${r} ${r} 0 0 1 ${end(halfAngle)}`];
      }),
    );
    if (arcs.length === 0) return [];
    return [html`<path class="opinion ${at(STATES, state)}" stroke-width="${thickness}" d="${arcs.join('')}"/>`];
  });
}

function memberSvg({ truth, byzantine }: ClusterSnapshot, member: number, { x, y }: Position, size: number): Markup {
  const className = truth[member] === DOWN ? 'down' : 'up';
  const body = byzantine.includes(member)
    ? html`<rect class="${className}" x="${round(x - size * 0.9)}" y="${round(y - size * 0.9)}" width="${size * 1.8}" height="${size * 1.8}"/>`
    : html`<circle class="${className}" cx="${x}" cy="${y}" r="${size}"/>`;
  return html`${body}${truth[member] === PAUSED && html`<path class="bars" d="M${point({ x: x - 2, y: y - 3.5 })}v7m4 0v-7"/>`}`;
}

/** Draws a member's name. A long name is truncated at the front, because names in a cluster differ in their suffix. */
function nameSvg({ names }: ClusterSnapshot, member: number, position: Position, bodyRadius: number): Markup {
  const name = at(names, member);
  const short = name.length > NAME_CHARACTERS ? `…${name.slice(1 - NAME_CHARACTERS)}` : name;
  const anchor = Math.abs(position.x) < 10 ? 'middle' : position.x > 0 ? 'start' : 'end';
  const { x } = scaled(position, 1 + (bodyRadius + 4) / CIRCLE.radius);
  const { y } = scaled(position, 1 + (bodyRadius + 10) / CIRCLE.radius);
  return html`<text x="${x}" y="${round(y + 4)}" text-anchor="${anchor}">${short}</text>`;
}

/**
 * Draws a large cluster, one mark per member. Ring: down. Square: marked dead by anyone. Triangle: suspected. Disc:
 * neither.
 */
function largeClusterSvg(snapshot: ClusterSnapshot): Markup[] {
  const n = snapshot.names.length;
  const size = Math.min(6, 280 / n, 2.2 + 60 / n);
  return positionsOf(n).map((position, subject) => {
    const { x, y } = scaled(position, CIRCLE.radius + 14);
    const isReportedAs = (state: number): boolean =>
      snapshot.names.some((_, observer) => observer !== subject && snapshot.viewOf(observer, subject) === state);
    const [s, d] = [round(size), round(2 * size)];
    if (snapshot.truth[subject] === DOWN) return html`<circle class="down" cx="${x}" cy="${y}" r="${s}"/>`;
    if (isReportedAs(DEAD)) return html`<path class="dead" d="M${x} ${y}m-${s} -${s}h${d}v${d}h-${d}z"/>`;
    if (isReportedAs(SUSPECT)) return html`<path class="suspect" d="M${x} ${y}m0 -${s}l${s} ${d}h-${d}z"/>`;
    return html`<circle class="${isReportedAs(ALIVE) ? 'alive' : 'left'}" cx="${x}" cy="${y}" r="${round(size * 0.8)}"/>`;
  });
}
