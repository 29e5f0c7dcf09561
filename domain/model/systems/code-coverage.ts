/** Which statements of a Go program were executed. */

/** A line of a Go cover profile, whose count is 0 or 1. */
export type CoverBlock = readonly [
  line: number,
  column: number,
  endLine: number,
  endColumn: number,
  statements: number,
  count: number,
];

export interface CoveredFile {
  /** The import path. */
  readonly package: string;
  readonly name: string;
  readonly blocks: readonly CoverBlock[];
  /** The index of the first block of each exported function, by `Function` or `Type.Method`. */
  readonly exported: Readonly<Record<string, number>>;
}

export interface PackageCoverage {
  readonly package: string;
  readonly covered: number;
  readonly statements: number;
}

export interface CodeCoverage {
  /** The sums over `files`. */
  readonly packages: readonly PackageCoverage[];
  readonly files: readonly CoveredFile[];
}

/** Returns the coverage of `files`, with the further blocks that ran, which `hasRun` gets as indexes. */
function codeCoverageOf(
  before: readonly CoveredFile[],
  hasRun: (file: number, block: number) => boolean,
): CodeCoverage {
  const sums = new Map<string, { package: string; covered: number; statements: number }>();
  const files = before.map((file, fileIndex) => {
    const sum = sums.get(file.package) ?? { package: file.package, covered: 0, statements: 0 };
    sums.set(file.package, sum);
    const blocks = file.blocks.map(([line, column, endLine, endColumn, statements, earlier], index): CoverBlock => {
      const count = hasRun(fileIndex, index) ? 1 : earlier;
      sum.statements += statements;
      sum.covered += statements * count;
      return [line, column, endLine, endColumn, statements, count];
    });
    return { ...file, blocks };
  });
  return { packages: [...sums.values()].filter(({ statements }) => statements > 0), files };
}

/** `blocks` has 1 for each block that ran, through all files. Returns undefined if the program has no counters. */
export function coverageOfBlocks(files: readonly CoveredFile[], blocks: Uint8Array): CodeCoverage | undefined {
  let next = 0;
  return files.length === 0 ? undefined : codeCoverageOf(files, () => blocks[next++] === 1);
}

/** Both must be of the same build. */
export function addCodeCoverage(a: CodeCoverage | undefined, b: CodeCoverage): CodeCoverage {
  return a === undefined ? b : codeCoverageOf(a.files, (file, block) => b.files[file]?.blocks[block]?.[5] === 1);
}

/** Returns the text that `go tool cover` reads. */
export function coverProfile({ files }: CodeCoverage): string {
  const lines = files.flatMap((file) =>
    file.blocks.map(
      ([line, column, endLine, endColumn, statements, count]) =>
        `${file.package}/${file.name}:${line}.${column},${endLine}.${endColumn} ${statements} ${count}\n`,
    ),
  );
  return `mode: set\n${lines.join('')}`;
}

/** Returns the exported functions and methods that never ran. */
export function uncoveredFunctions({ files }: CodeCoverage) {
  return files.flatMap((file) =>
    Object.entries(file.exported).flatMap(([name, block]) => {
      const [line, , , , , count] = file.blocks[block] ?? [];
      return count === 0 ? [{ package: file.package, name, position: `${file.name}:${line}` }] : [];
    }),
  );
}
