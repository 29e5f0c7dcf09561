/** A language whose programs hearsay builds from source. */
export interface Language {
  /** Whether the existing path, a directory or a file, is a program in this language. */
  isProgram(path: string): boolean;
  /** Returns a WebAssembly module. Throws a UserError with the compiler's message. */
  buildForSimulator(program: string): Uint8Array;
  /**
   * Returns the path of a native executable, valid until this process exits. Throws a UserError with the compiler's
   * message.
   */
  buildNative(program: string): string;
  /**
   * `sources` matches the names of source files; `root` is the manifest file that marks the project's root directory.
   */
  readonly sources: RegExp;
  readonly root: string;
}
