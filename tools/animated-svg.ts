/**
 * Renders a simulated run as a CSS-animated SVG file, for pages that allow no scripts. It is static under reduced
 * motion.
 */

import { captionOf } from '../extensions/playground/view/captions.ts';
import { isByzantineAt } from '../extensions/playground/view/fault-labels.ts';
import { PlaybackState } from '../extensions/playground/view/playback-state.ts';
import type { Recording } from '../extensions/playground/view/recording.ts';
import { isActiveAt } from '../extensions/playground/view/scenario-spec.ts';
import { at } from '../reports/circle/at.ts';
import { type PartitionLine, sideOf } from '../reports/circle/circle.ts';
import { CIRCLE, circleDiagram, memberPositions } from '../reports/circle-diagram.ts';
import { html, type Markup, trusted } from '../reports/html.ts';
import { PALETTE } from '../reports/palette.ts';
import { CIRCLE_STYLE, COLOURS } from '../reports/style.ts';
import { plural } from '../util/format.ts';

export interface AnimationRange {
  readonly fromMs: number;
  readonly untilMs: number;
  /** The time of the frame that is shown when animation is disabled. */
  readonly stillMs: number;
}

const [WIDTH, HEIGHT] = [560, 200];
/** x coordinates of the circle's centre and of the caption. */
const [CENTRE_X, CAPTION_X] = [CIRCLE.width / 2 - 20, 250];
const FRAME_MS = 100;
/** How long a message stays visible, which is longer than its real latency. */
const FLIGHT_MS = 260;
const SLOWDOWN = 1.5;

const partitionsAt = ({ faults }: Recording, ms: number): PartitionLine[] =>
  faults.flatMap((fault) => (isActiveAt(fault, ms) && fault.partition) || []);

export function animatedSvg(run: Recording, range: AnimationRange): string {
  const durationMs = range.untilMs - range.fromMs;
  const percentOf = (ms: number): string => `${Number(((100 * ms) / durationMs).toFixed(2))}%`;
  const frames = framesOf(run, range);
  const keyframes = frames.map(({ ms }, index) => {
    const [from, until] = [ms, frames[index + 1]?.ms ?? range.untilMs].map((time) => percentOf(time - range.fromMs));
    return `#f${index}{animation-name:f${index}}@keyframes f${index}{${index === 0 ? '' : '0%{opacity:0}'}${from}{opacity:1}${until},100%{opacity:0}}`;
  });
  const staticFrame = frames.findLastIndex(({ ms }) => ms <= range.stillMs);
  const style = `${COLOURS}${CIRCLE_STYLE}svg{font-family:system-ui,-apple-system,"Segoe UI",Roboto,sans-serif}
.page{fill:var(--page)}.circle .key{font-size:10px;font-weight:400;fill:var(--soft)}.circle .said{font-size:12px}
.frame,.message{opacity:0}#f${staticFrame}{opacity:1}.message{stroke:var(--soft);stroke-width:1;stroke-dasharray:.3 2}.time{fill:var(--soft)}
@media(prefers-reduced-motion:no-preference){
.frame,.message,.time{animation:${durationMs * SLOWDOWN}ms step-end infinite}
.message{animation-name:fly;animation-timing-function:linear}.time{animation-name:time;animation-timing-function:linear;transform-origin:${CAPTION_X}px 0}
@keyframes time{from{transform:scaleX(0)}}
@keyframes fly{0%{opacity:.8;stroke-dashoffset:.3}${percentOf(FLIGHT_MS)},100%{opacity:.8;stroke-dashoffset:-1.01}}
${keyframes.join('\n')}}`;
  return html`<svg xmlns="http://www.w3.org/2000/svg" class="circle" viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH * 1.4}" height="${HEIGHT * 1.4}" role="img">
<title>${plural(run.members.length, 'member')} on a circle, and their views of each other over time</title>
<style>${trusted(style)}</style>
<rect class="page" width="${WIDTH}" height="${HEIGHT}" rx="6"/>
<g transform="translate(${CENTRE_X} ${HEIGHT / 2})">${messagesOf(run, range)}</g>
${frames.map(({ svg }, index) => html`<g class="frame" id="f${index}">${svg}</g>\n`)}
<rect class="time" x="${CAPTION_X}" y="100" width="${WIDTH - CAPTION_X - 20}" height="1.5"/>${LEGEND}
</svg>
`.text;
}

const LEGEND_ROWS = [
  [PALETTE.alive, 2, 'alive'],
  [PALETTE.suspect, 5, 'suspected'],
  [PALETTE.dead, 9, 'marked dead'],
] as const;

const LEGEND = html`<text class="key" x="${CAPTION_X}" y="122">Around each member: its status in the others’ views</text>${LEGEND_ROWS.map(
  ([colour, height, text], row) =>
    html`<rect x="${CAPTION_X}" y="${137 + 16 * row - height / 2}" width="10" height="${height}" fill="${colour}"/><text class="key" x="${CAPTION_X + 16}" y="${140 + 16 * row}">${text}</text>`,
)}`;

type Frame = { readonly ms: number; readonly svg: Markup };

/** Samples the run every `FRAME_MS` and returns the frames that differ from their predecessor. */
function framesOf(run: Recording, { fromMs, untilMs }: AnimationRange): Frame[] {
  const playback = new PlaybackState(run);
  const frames: Frame[] = [];
  for (let ms = fromMs; ms < untilMs; ms += FRAME_MS) {
    playback.seek(ms);
    const circle = circleDiagram({
      names: run.members,
      truth: playback.truth,
      byzantine: [...run.members.keys()].filter((member) => isByzantineAt(run, member, ms)),
      partitions: partitionsAt(run, ms),
      viewOf: (observer, subject) => playback.viewOf(observer, subject),
    });
    const lines = captionOf(playback).match(/\S.{0,39}?[.](?= |$)|\S.{0,39}(?= |$)/g) ?? [];
    const caption = lines.map(
      (line, row) => html`<text class="said" x="${CAPTION_X}" y="${52 + 18 * row}">${line}</text>`,
    );
    const svg = html`<g transform="translate(${CENTRE_X} ${HEIGHT / 2})">${circle}</g>${caption}`;
    if (svg.text !== frames.at(-1)?.svg.text) frames.push({ ms, svg });
  }
  return frames;
}

/** Returns an animated line per message. A lost message stops at the partition line, or else halfway. */
function messagesOf(run: Recording, { fromMs, untilMs }: AnimationRange): Markup[] {
  const positions = memberPositions(run.members.length);
  return [...run.sent].flatMap((ms, message) => {
    if (ms < fromMs || ms >= untilMs - FLIGHT_MS) return [];
    const [from, to] = [at(positions, at(run.from, message)), at(positions, at(run.to, message))];
    const [partition] = partitionsAt(run, ms);
    const [fromSide = 1, toSide = -1] =
      partition === undefined
        ? []
        : [from, to].map(({ x, y }) => sideOf(partition, { x: x / CIRCLE.radius, y: y / CIRCLE.radius }));
    const lostAt = fromSide * toSide < 0 ? fromSide / (fromSide - toSide) : 0.5;
    const pathFraction = Number.isNaN(run.arrived[message]) ? lostAt : 1;
    const vector = [to.x - from.x, to.y - from.y].map((delta) => Math.round(delta * pathFraction)).join(' ');
    return [
      html`<path class="message" d="M${from.x} ${from.y}l${vector}" pathLength="1" style="animation-delay:${Math.round((ms - fromMs) * SLOWDOWN)}ms"/>`,
    ];
  });
}
