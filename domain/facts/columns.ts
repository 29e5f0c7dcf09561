/** Growable numeric columns, which store a million operations without allocating an object for each. */

const INITIAL_CAPACITY = 64;

/** 32-bit integers; -1 if not set. */
export class IntColumn {
  #items = new Int32Array(INITIAL_CAPACITY).fill(-1);

  get(index: number): number {
    return this.#items[index] ?? -1;
  }

  set(index: number, value: number): void {
    if (index >= this.#items.length) {
      const grown = new Int32Array(capacityFor(index, this.#items.length)).fill(-1, this.#items.length);
      grown.set(this.#items);
      this.#items = grown;
    }
    this.#items[index] = value;
  }

  clear(): void {
    this.#items.fill(-1);
  }
}

/** Times and other numbers; NaN if not set. */
export class NumberColumn {
  #items = new Float64Array(INITIAL_CAPACITY).fill(Number.NaN);

  get(index: number): number {
    return this.#items[index] ?? Number.NaN;
  }

  set(index: number, value: number): void {
    if (index >= this.#items.length) {
      const grown = new Float64Array(capacityFor(index, this.#items.length)).fill(Number.NaN, this.#items.length);
      grown.set(this.#items);
      this.#items = grown;
    }
    this.#items[index] = value;
  }
}

function capacityFor(index: number, size: number): number {
  let capacity = size;
  while (capacity <= index) capacity *= 2;
  return capacity;
}

/** A view of a per-operation column, indexed by the operation's position in one protocol's log instead of by its id. */
export class OperationColumn {
  readonly #ids: IntColumn;
  readonly #column: IntColumn | NumberColumn;

  constructor(ids: IntColumn, column: IntColumn | NumberColumn) {
    this.#ids = ids;
    this.#column = column;
  }

  get(index: number): number {
    return this.#column.get(this.#ids.get(index));
  }
}

/** Copies a string. A V8 substring keeps its whole parent alive, such as a chunk of the history; a copy does not. */
export function copyOf(text: string): string {
  return ` ${text}`.slice(1);
}

/** Interns pairs of strings as numbers, from 0 in order of first use. */
export class PairInterner {
  readonly #numbers = new Map<string, Map<string, number>>();
  #size = 0;

  number(first: string, second: string): number {
    let numbers = this.#numbers.get(first);
    if (numbers === undefined) {
      numbers = new Map();
      this.#numbers.set(copyOf(first), numbers);
    }
    const known = numbers.get(second);
    if (known !== undefined) return known;
    numbers.set(copyOf(second), this.#size);
    return this.#size++;
  }

  /** Returns the second string of each pair that begins with `first`, by the pair's number. */
  secondsOf(first: string): ReadonlyMap<number, string> {
    return new Map([...(this.#numbers.get(first) ?? [])].map(([second, number]) => [number, second]));
  }
}

/** Interns strings as numbers, from 0 in order of first use. */
export class StringInterner {
  readonly #numbers = new Map<string, number>();
  readonly #texts: string[] = [];

  get size(): number {
    return this.#texts.length;
  }

  /** Returns the string's number, assigning one on first use. */
  number(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    const copy = copyOf(text);
    this.#numbers.set(copy, this.#texts.length);
    this.#texts.push(copy);
    return this.#texts.length - 1;
  }

  /** Returns the string's number, or -1 if it has none. */
  find(text: string): number {
    return this.#numbers.get(text) ?? -1;
  }

  text(number: number): string {
    return this.#texts[number] ?? '';
  }
}
