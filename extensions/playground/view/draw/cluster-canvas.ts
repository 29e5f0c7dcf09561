/** Maps the cluster's unit-circle coordinates to the canvas. */
import { at } from '../../../../reports/circle/at.ts';
import type { Position } from '../../../../reports/circle/circle.ts';
import type { PlaybackState } from '../playback-state.ts';
import type { ProvenanceStep } from '../view-provenance.ts';
import type { Context2D, Theme } from './canvas.ts';

/** The state that one frame of the cluster diagram is drawn from. */
export interface ClusterFrameState {
  readonly playback: PlaybackState;
  readonly positions: readonly Position[];
  /** The member whose view is shown, or -1. */
  readonly selected: number;
  readonly steps: readonly ProvenanceStep[];
  /** Simulated ms per ms of real time. */
  readonly speed: number;
}

/** Whether the cluster is so large that only one small mark per member fits. */
export const isLargeCluster = (n: number): boolean => n > 60;
/** Whether each member has room for its name and for an arc per observer. */
export const isSmallCluster = (n: number): boolean => n <= 12;

export interface CircleFrame {
  readonly x: number;
  readonly y: number;
  readonly r: number;
}

/** Returns the centre and radius of the circle on the canvas. */
export function frameOf({ clientWidth, clientHeight }: HTMLCanvasElement, n: number): CircleFrame {
  const margin = isLargeCluster(n) ? 14 : isSmallCluster(n) ? 46 : 38;
  return { x: clientWidth / 2, y: clientHeight / 2, r: Math.min(clientWidth, clientHeight) / 2 - margin };
}

export class ClusterCanvas {
  readonly g: Context2D;
  readonly theme: Theme;
  readonly n: number;
  readonly r: number;
  /** A member's radius, in px. */
  readonly bodyRadius: number;
  readonly #positions: readonly Position[];
  readonly #frame: CircleFrame;

  constructor(g: Context2D, frame: CircleFrame, positions: readonly Position[], theme: Theme) {
    this.g = g;
    this.theme = theme;
    this.n = positions.length;
    this.r = frame.r;
    this.#frame = frame;
    this.#positions = positions;
    const { n, r } = this;
    this.bodyRadius = isLargeCluster(n)
      ? Math.max(1.7, Math.min(4.5, (1.9 * r * (n > 300 ? 7 : 2)) / n))
      : Math.max(4.5, Math.min(17, r / 7, (1.5 * r) / n));
  }

  unitPosition(member: number): Position {
    return at(this.#positions, member);
  }

  /** Converts a point from unit-circle to canvas coordinates. */
  toCanvas({ x, y }: Position): Position {
    const frame = this.#frame;
    return { x: frame.x + x * frame.r, y: frame.y + y * frame.r };
  }

  centreOf(member: number): Position {
    return this.toCanvas(this.unitPosition(member));
  }
}
