/** The playground page (`hearsay play`). The simulator runs the whole plan, and the page plays back the recording. */

import { readTheme, type Theme } from './draw/canvas.ts';
import { drawCluster } from './draw/cluster.ts';
import { drawGrid } from './draw/grid.ts';
import { drawTimeLine } from './draw/time-line.ts';
import { runSuffix } from './fault-labels.ts';
import { linkOf, MAX_MEMBERS, momentLink, readLink, readMoment } from './link.ts';
import { fillFields, listenToControls, type PageActions } from './page/controls.ts';
import { byId, el } from './page/dom.ts';
import { listenToKeys } from './page/keys.ts';
import { Player } from './page/player.ts';
import { listenToPointer } from './page/pointer.ts';
import { type PlayResponse, WorkerRunner } from './page/runner.ts';
import { updateCaption, updateMemberPanel, updateTime } from './page/text.ts';
import { legendOf, messageKindLegend } from './panel/legend.ts';
import { verdictPanel } from './panel/verdict.ts';
import { faultsPanel, metricsPanel } from './panel/whole-run.ts';
import type { PlaybackState } from './playback-state.ts';
import type { Recording } from './recording.ts';
import { CHALLENGE, REDIS } from './scenes.ts';

/** Text panels and the membership matrix are expensive to update, so they are throttled during playback. */
const TEXT_EVERY_MS = 200;
const GRID_EVERY_MS = { few: 60, many: 250 } as const;
/** Browsers complain if the URL is updated more often than this. */
const LINK_EVERY_MS = 300;
const LARGE_CLUSTER_SIZE = 60;
const MAX_LIVE_CAPTION_MEMBERS = 300;

class PlaygroundPage {
  readonly #player: Player;
  readonly #runner: WorkerRunner;
  readonly #reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
  #theme: Theme = readTheme();
  /** The time of the last update of each part, for throttling. */
  readonly #updatedAt = { text: 0, grid: 0, link: 0, frame: 0 };
  #isLinkStale = false;

  constructor(planOf: PageActions['planOf']) {
    this.#runner = new WorkerRunner((response) => this.#onResponse(response));
    this.#player = new Player(readLink(location.hash), (request) => this.#runner.request(request));
    const embedded = document.getElementById('past-run');
    if (embedded !== null) this.#player.stored = { stored: JSON.parse(embedded.textContent) };
    listenToPointer(this.#player);
    listenToKeys(this.#player);
    listenToControls(this.#player, {
      planOf,
      syncLink: () => this.#syncLink(),
      openScene: (key) => {
        history.replaceState(null, '', `#scene=${key}&seed=${encodeURIComponent(this.#player.scenario.seed)}`);
        this.#open(!this.#reducedMotion.matches);
      },
    });
    for (const media of [this.#reducedMotion, matchMedia('(prefers-color-scheme: dark)')]) {
      media.onchange = () => {
        this.#theme = readTheme();
        this.#player.isDirty = true;
      };
    }
    new ResizeObserver(() => {
      this.#player.isDirty = true;
    }).observe(byId('cluster'));
    window.onhashchange = () => this.#open(false);
    // A link to a specific time opens paused.
    this.#open(!this.#reducedMotion.matches && !location.hash.includes('at='));
    requestAnimationFrame((time) => this.#frame(time));
  }

  /** Opens what the URL specifies. A link without a scene refers to the page's stored run, if it has one. */
  #open(autoplay: boolean): void {
    const player = this.#player;
    const params = new URLSearchParams(location.hash.slice(1));
    const moment = params.has('at') ? readMoment(params, 0, MAX_MEMBERS) : undefined;
    if (params.get('scene') === REDIS.key) player.openStored({ scene: REDIS.key }, moment);
    else if (player.stored === undefined || params.has('scene')) player.open(readLink(location.hash));
    else player.openStored(player.stored, moment);
    // The challenge stays paused until the user draws a partition.
    player.play(autoplay && params.get('scene') !== CHALLENGE.key);
  }

  #syncLink(): void {
    const player = this.#player;
    const { shownStored } = player;
    this.#isLinkStale = false;
    // A run opened from local files cannot be linked to.
    if (shownStored !== undefined && 'files' in shownStored) return;
    const scene = shownStored !== undefined && 'scene' in shownStored ? `scene=${shownStored.scene}&` : '';
    const hash = shownStored === undefined ? linkOf(player) : `#${scene}${momentLink(player)}`;
    if (location.hash !== hash) history.replaceState(null, '', hash);
  }

  // --- simulation results ---

  #onResponse(response: PlayResponse): void {
    const busy = byId('busy');
    busy.dataset.state = 'progress' in response ? 'runs' : 'error' in response ? 'failed' : 'over';
    if ('progress' in response) busy.textContent = `Running the plan … ${Math.round(response.progress * 100)} %`;
    else if ('error' in response) busy.textContent = response.error;
    else this.#show(response.run);
    const partial = 'progress' in response ? response.partial : undefined;
    // Keep showing the previous run until the new simulation has reached the playback time.
    if (partial !== undefined && (partial.readyMs ?? 0) >= this.#player.ms) this.#show(partial);
  }

  #show(run: Recording): void {
    const player = this.#player;
    player.show(run);
    fillFields(player, run);
    byId('stage').dataset.two = String(run.comparison !== undefined);
    byId('matrix-title').textContent = `Membership views${runSuffix(run)}`;
    byId<HTMLInputElement>('at').max = String(run.endMs);
    const moments = player.moments.map(({ ms, text }) => {
      const content = [el('b', {}, (ms / 1000).toFixed(2)), ` ${text}`];
      return el('li', {}, el('button', { type: 'button', onclick: () => player.seek(ms) }, ...content));
    });
    byId('moments').replaceChildren(...moments);
    byId('matrix').hidden = run.tracksRumor;
    byId('deeds').replaceChildren(...faultsPanel(player, run));
    byId('figures').replaceChildren(...metricsPanel(run));
    byId('verdict').replaceChildren(...verdictPanel(run));
    byId('marks').replaceChildren(...legendOf(run));
    byId('kinds').replaceChildren(...messageKindLegend(run));
    // Force a rebuild of the member panel, whose buttons refer to the previous run.
    delete byId('who').dataset.key;
  }

  // --- rendering ---

  #frame(time: number): void {
    requestAnimationFrame((next) => this.#frame(next));
    const player = this.#player;
    player.tick(time - this.#updatedAt.frame, this.#reducedMotion.matches);
    this.#updatedAt.frame = time;
    if (this.#isLinkStale && !player.isPlaying && this.#isDue('link', time, LINK_EVERY_MS)) this.#syncLink();
    const { playback, comparison, preview, ms } = player;
    if (!player.isDirty || playback === undefined) return;
    player.isDirty = false;
    this.#isLinkStale = true;
    playback.seek(ms);
    comparison?.seek(ms);
    const isThrottled = player.isPlaying;
    if (!isThrottled || this.#isDue('text', time, TEXT_EVERY_MS)) this.#updateText(playback);
    else if (playback.n <= MAX_LIVE_CAPTION_MEMBERS) updateCaption(player, playback);
    drawCluster(byId('cluster'), { ...player, playback }, preview, this.#theme);
    if (comparison !== undefined)
      drawCluster(byId('other-cluster'), { ...player, playback: comparison, steps: [] }, preview, this.#theme);
    drawTimeLine(byId('line'), playback.run, ms, this.#theme);
    const gridEvery = GRID_EVERY_MS[playback.n > LARGE_CLUSTER_SIZE ? 'many' : 'few'];
    if (!playback.run.tracksRumor && (!isThrottled || this.#isDue('grid', time, gridEvery)))
      drawGrid(byId('grid'), playback, player.selected, player.about, this.#theme);
    updateTime(player, playback);
  }

  #isDue(what: 'text' | 'grid' | 'link', time: number, everyMs: number): boolean {
    if (time - this.#updatedAt[what] < everyMs) return false;
    this.#updatedAt[what] = time;
    return true;
  }

  #updateText(playback: PlaybackState): void {
    const player = this.#player;
    player.explainSelection();
    updateCaption(player, playback);
    updateMemberPanel(player, playback);
    byId('play').textContent = player.isPlaying ? 'Pause' : 'Play';
    byId('cut').ariaPressed = String(player.isDrawingLine);
    byId('stage').dataset.cutting = String(player.isDrawingLine);
    // Mute the live regions during playback, or a screen reader would announce every frame.
    for (const id of ['caption', 'who']) byId(id).ariaLive = player.isPlaying ? 'off' : 'polite';
  }
}

export function startPage(planOf: PageActions['planOf']): void {
  new PlaygroundPage(planOf);
}
