/**
 * Hybrid logical clock (Kulkarni, Demirbas, Madappa, Avva, Leone 2014, section 3): wall milliseconds plus a counter. It
 * is monotonic even if the wall clock is not, and later than every observed time, so a write is ordered after all
 * writes its writer had seen, under any skew.
 *
 * There is deliberately no bound on how far a remote time may advance the clock: a skewed peer is legitimate, and
 * rejecting its writes would make replicas diverge permanently. The only limit is `WALL_LIMIT_MS` (the year 2248):
 * versions from then on are rejected, and a clock that reaches it issues no more times.
 */

/** Exclusive upper bound on wall times, in ms since the epoch. */
export const WALL_LIMIT_MS = 2 ** 43;
const COUNTER_LIMIT = 2 ** 16;
const LIFE_LIMIT = 2 ** 24;

export interface HybridTime {
  /** Integer ms since the epoch. */
  readonly wallMs: number;
  readonly counter: number;
}

export interface VersionParts extends HybridTime {
  readonly writer: string;
  readonly life: number;
}

export class HybridClock {
  #wallMs = 0;
  #counter = 0;

  /** The latest time issued or observed. */
  get last(): HybridTime {
    return { wallMs: this.#wallMs, counter: this.#counter };
  }

  /** Returns a time later than every time issued or observed; undefined once the clock reaches `WALL_LIMIT_MS`. */
  tick(physicalMs: number): HybridTime | undefined {
    const physical = Number.isFinite(physicalMs) ? Math.floor(physicalMs) : 0;
    let wallMs = this.#wallMs;
    let counter = this.#counter + 1;
    if (physical > wallMs) {
      wallMs = physical;
      counter = 0;
    } else if (counter >= COUNTER_LIMIT) {
      wallMs += 1;
      counter = 0;
    }
    if (wallMs >= WALL_LIMIT_MS) return undefined;
    this.#wallMs = wallMs;
    this.#counter = counter;
    return { wallMs, counter };
  }

  /** Ensures that all times issued from now on are later than `time`. */
  observe(time: HybridTime): void {
    if (time.wallMs < this.#wallMs || (time.wallMs === this.#wallMs && time.counter <= this.#counter)) return;
    this.#wallMs = time.wallMs;
    this.#counter = time.counter;
  }
}

/**
 * Encodes a version so that string comparison (`<`) orders by hybrid time, then writer, then the writer's life. The
 * fields around the name have fixed widths, so the encoding is unambiguous.
 */
export function encodeVersion(time: HybridTime, writer: string, life: number): string {
  return `${hex(time.wallMs, 11)}${hex(time.counter, 4)}!${writer}!${hex(life % LIFE_LIMIT, 6)}`;
}

// The first digit is at most 7 because of `WALL_LIMIT_MS`. Names have at most 64 UTF-16 units and no exclamation mark.
const VERSION = /^[0-7][0-9a-f]{14}![^!]{1,64}![0-9a-f]{6}$/;

/** Returns whether a text is a version as `encodeVersion` writes it. */
export function isVersion(text: string): boolean {
  return VERSION.test(text);
}

/** Returns undefined if the input is not a version. */
export function parseVersion(text: string): VersionParts | undefined {
  if (!isVersion(text)) return undefined;
  return {
    wallMs: Number.parseInt(text.slice(0, 11), 16),
    counter: Number.parseInt(text.slice(11, 15), 16),
    writer: text.slice(16, -7),
    life: Number.parseInt(text.slice(-6), 16),
  };
}

function hex(value: number, width: number): string {
  return value.toString(16).padStart(width, '0');
}
