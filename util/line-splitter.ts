/** Splits chunks of text into non-empty lines. An incomplete last line is buffered until the next chunk. */
export class LineSplitter {
  #partialLine = '';

  push(chunk: string): string[] {
    const lines = (this.#partialLine + chunk).split('\n');
    this.#partialLine = lines.pop() ?? '';
    return lines.filter((line) => line !== '');
  }
}
