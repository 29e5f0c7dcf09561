/** The playground's UI state and user actions. It does not touch the DOM, so it can be tested without a browser. */
import { at } from '../../../../reports/circle/at.ts';
import { type Chord, moveChord, type Position, positionsOf, sidesOf } from '../../../../reports/circle/circle.ts';
import { applyChallengeRules, challengeOutcome } from '../challenge.ts';
import type { LinkedMoment, LinkState } from '../link.ts';
import { momentsOf } from '../moments.ts';
import { PlaybackState } from '../playback-state.ts';
import type { KeyMoment, Recording } from '../recording.ts';
import { endAction, type MemberActionType, type ScenarioSpec, startAction, type UserAction } from '../scenario-spec.ts';
import { CHALLENGE, type PresetScene } from '../scenes.ts';
import { explainView, type ProvenanceStep } from '../view-provenance.ts';
import type { PlayRequest } from './runner.ts';

/** A request to play a stored run instead of simulating one. */
export type StoredRunRequest = Exclude<PlayRequest, { readonly scenario: ScenarioSpec }>;

/**
 * Playback skips ahead by this much after an action, so that its effect is visible. A restart, for example, takes 5 ms.
 */
const SKIP_AHEAD_MS = 8;
/** A shorter fault would have no effect. */
const MIN_ACTION_MS = 50;
/** Under reduced motion, playback advances once per this much real time. */
const REDUCED_MOTION_STEP_MS = 500;
/** Caps the time step, so that playback does not jump after the browser was busy. */
const MAX_FRAME_MS = 100;
/** Playback speeds, in simulated time per unit of real time. */
export const SPEEDS: readonly number[] = [0.01, 0.05, 0.1, 0.25, 0.5, 1, 2, 4, 8];
/**
 * A stored run plays in under `MAX_PLAYBACK_MS` of real time, and starts `LEAD_MS` of real time before its first fault.
 */
const [MAX_PLAYBACK_MS, LEAD_MS] = [20_000, 1000];
const VERTICAL_LINE: Chord = { a: 2700, b: 900 };

export class Player {
  scene: PresetScene;
  scenario: ScenarioSpec;
  ms = 0;
  speed = 1;
  /** The selected member, or -1. */
  selected = -1;
  /** The subject whose status in the view of `selected` is being explained, or -1. */
  about = -1;
  isPlaying = false;
  /**
   * Whether the user is drawing a partition line. `preview` is the line so far, or undefined if it misses the circle.
   */
  isDrawingLine = false;
  preview: Chord | undefined;
  /** Undefined until the first recording arrives. */
  playback: PlaybackState | undefined;
  /** The comparison run that is shown next to the main one, if any. */
  comparison: PlaybackState | undefined;
  /** The result of the user's attempt in the challenge scene. */
  outcome: ReturnType<typeof challengeOutcome>;
  positions: readonly Position[] = [];
  moments: readonly KeyMoment[] = [];
  steps: readonly ProvenanceStep[] = [];
  /** Whether the page needs a redraw. */
  isDirty = true;
  /** The stored run that was embedded in the page or opened from files, if any. */
  stored: StoredRunRequest | undefined;
  /** The stored run being shown, or undefined for a simulated run. */
  shownStored: StoredRunRequest | undefined;
  readonly #requestRun: (request: PlayRequest) => void;
  /** The most recently requested stored run, which may still be loading. */
  #requested: { readonly stored: StoredRunRequest; readonly moment: LinkedMoment | undefined } | undefined;
  #wasPlaying = false;
  #pendingMs = 0;

  /** `run` requests a recording; the result comes back through `show`. */
  constructor({ scene, scenario }: Pick<LinkState, 'scene' | 'scenario'>, run: (request: PlayRequest) => void) {
    this.#requestRun = run;
    this.scene = scene;
    this.scenario = scenario;
  }

  /** Resets the player to the state in a link, and simulates its scenario. */
  open(state: LinkState): void {
    Object.assign(this, state);
    this.speed = state.scene.speed;
    this.#requestRun({ scenario: this.scenario });
  }

  /** Requests a stored run, to be shown at the time and selection in `moment` if given. */
  openStored(request: StoredRunRequest, moment?: LinkedMoment): void {
    this.setDrawingLine(false);
    this.#requested = { stored: request, moment };
    this.#requestRun(request);
  }

  /** Whether a stored run is shown instead of a simulated scene. */
  get isStored(): boolean {
    return this.playback !== undefined && this.playback.run.scenario === undefined;
  }

  get isChallenge(): boolean {
    return this.scene === CHALLENGE && !this.isStored;
  }

  show(run: Recording): void {
    this.playback = new PlaybackState(run);
    this.comparison = run.comparison && new PlaybackState(run.comparison.run);
    this.outcome = this.isChallenge ? challengeOutcome(run) : undefined;
    this.shownStored = this.isStored ? this.#requested?.stored : undefined;
    this.positions = positionsOf(this.playback.n);
    this.moments = momentsOf(run);
    if (this.isStored && this.#requested !== undefined) this.#begin(run, this.#requested);
    if (this.selected >= this.playback.n || this.about >= this.playback.n) this.select(-1);
    this.seek(this.ms);
  }

  /** Sets the speed and start time for a stored run. Without `moment`, starts shortly before the first fault. */
  #begin(run: Recording, { stored, moment }: { stored: StoredRunRequest; moment: LinkedMoment | undefined }): void {
    if (!('scene' in stored)) this.stored = stored;
    this.speed = SPEEDS.find((speed) => run.loadMs / speed < MAX_PLAYBACK_MS) ?? at(SPEEDS, SPEEDS.length - 1);
    const ms = Math.max(0, (run.faults[0]?.atMs ?? 0) - LEAD_MS * this.speed);
    Object.assign(this, moment ?? { ms, selected: -1, about: -1 });
  }

  // --- playback ---

  seek(ms: number): void {
    this.ms = Math.max(0, Math.min(ms, this.playback?.run.readyMs ?? this.playback?.run.endMs ?? ms));
    this.isDirty = true;
  }

  play(on: boolean): void {
    if (on && this.playback !== undefined && this.ms >= this.playback.run.endMs - 1) this.ms = 0;
    this.isPlaying = on;
    this.isDirty = true;
  }

  /** Advances playback by `elapsedMs` of real time. */
  tick(elapsedMs: number, isReducedMotion: boolean): void {
    if (!this.isPlaying || this.playback === undefined) return;
    this.#pendingMs += Math.min(MAX_FRAME_MS, elapsedMs);
    if (isReducedMotion && this.#pendingMs < REDUCED_MOTION_STEP_MS) return;
    this.seek(this.ms + this.#pendingMs * this.speed);
    this.#pendingMs = 0;
    if (this.ms >= this.playback.run.endMs) this.play(false);
  }

  /** Pauses and jumps to the next or previous key moment. */
  jump(direction: 1 | -1): void {
    this.play(false);
    const next =
      direction > 0
        ? this.moments.find(({ ms }) => ms > this.ms + 1)
        : this.moments.findLast(({ ms }) => ms < this.ms - 1);
    if (next !== undefined) this.seek(next.ms);
  }

  // --- selection ---

  select(observer: number, subject = -1): void {
    [this.selected, this.about] = [observer, subject === observer ? -1 : subject];
    this.isDirty = true;
  }

  selectNext(direction: 1 | -1): void {
    const n = this.positions.length;
    const from = this.selected < 0 && direction < 0 ? 0 : this.selected;
    this.select((from + direction + n) % n);
  }

  /** Recomputes why the selected member has its status for the subject (`about`), at the current playback time. */
  explainSelection(): void {
    const { playback, selected, about } = this;
    const hasSelection = playback !== undefined && selected >= 0 && (about >= 0 || playback.run.tracksRumor);
    const isExplainable = hasSelection && (!playback.run.tracksRumor || playback.viewOf(selected, 0) !== 0);
    this.steps = isExplainable ? explainView(playback, selected, about) : [];
  }

  // --- user actions ---

  /** The time at which a new action would start. */
  get nowMs(): number {
    return Math.max(1, Math.round(this.ms));
  }

  get canInject(): boolean {
    return !this.isStored && this.nowMs < this.scenario.timeMs - MIN_ACTION_MS;
  }

  /** Applies a change to the scenario and simulates it again. A new action affects only what comes after its start. */
  change(changes: Partial<ScenarioSpec>): void {
    if (changes.actions !== undefined)
      this.ms = Math.min(Math.max(this.ms, this.nowMs + SKIP_AHEAD_MS), this.scenario.timeMs);
    this.scenario = { ...this.scenario, ...changes };
    if (this.isChallenge) this.scenario = applyChallengeRules(this.scenario);
    this.#requestRun({ scenario: this.scenario });
  }

  resize(nodes: number): void {
    this.select(-1);
    const actions = this.scenario.actions.filter((action) => action.type === 'cut' || action.member < nodes);
    this.change({ nodes, actions });
  }

  setActions(actions: readonly UserAction[]): void {
    this.change({ actions: actions.filter((action) => action.untilMs > action.atMs).sort((a, b) => a.atMs - b.atMs) });
  }

  begin(type: MemberActionType, member: number): void {
    if (this.canInject && !this.isChallenge) this.setActions(startAction(this.scenario, type, member, this.nowMs));
  }

  end(type: MemberActionType, member: number): void {
    this.setActions(endAction(this.scenario, type, member, this.nowMs));
  }

  /** Enters or leaves line-drawing mode. Playback pauses meanwhile, and resumes afterwards if it was running. */
  setDrawingLine(on: boolean): void {
    if (on && this.isStored) return;
    if (on && !this.isDrawingLine) {
      this.#wasPlaying = this.isPlaying;
      this.play(false);
    } else if (!on && this.isDrawingLine && this.#wasPlaying) this.play(true);
    this.isDrawingLine = on;
    this.preview = on ? VERTICAL_LINE : undefined;
    this.isDirty = true;
  }

  setPreview(line: Chord | undefined): void {
    this.preview = line;
    this.isDirty = true;
  }

  movePreview(turn: number, shift: number): void {
    if (this.preview !== undefined) this.setPreview(moveChord(this.preview, turn, shift, this.positions.length));
  }

  /** Partitions the cluster along the previewed line, by adding a `cut` action. */
  partition(): void {
    const line = this.preview;
    this.setDrawingLine(false);
    // In the challenge, an attempt after the end of the load rewinds to the start.
    if (this.isChallenge && !this.canInject) this.seek(this.scene.startMs);
    if (line === undefined || !this.canInject) return;
    if (sidesOf(line, this.positions).some((side) => side.length === 0)) return;
    const { a, b } = line;
    const partition = { type: 'cut', atMs: this.nowMs, untilMs: this.scenario.timeMs, a, b, oneWay: false } as const;
    this.setActions(this.isChallenge ? [partition] : [...this.scenario.actions, partition]);
    if (this.isChallenge) this.play(true);
  }
}
