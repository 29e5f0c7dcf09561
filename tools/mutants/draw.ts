/** Draws mutants by a fixed rule: those whose hash with the seed is lowest. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export interface Mutation {
  readonly offset: number;
  readonly line: number;
  readonly from: string;
  readonly to: string;
}

export interface Mutant extends Mutation {
  readonly name: string;
  readonly file: string;
  /** Where the tests that are most likely to kill it are. */
  readonly near: readonly string[];
}

/** The files of each area are those below its directories that `only` matches. */
const AREAS = {
  gates: {
    directories: ['harness/gates'],
    only: /\/(budget|upgrade)\/|\/multi-run\/(compare-(events|failures|metrics)|comparison|run-series|baseline-slos)\.ts$/,
    tests: ['harness/gates', 'domain/slo', 'harness/test/budget', 'harness/test/upgrades'],
  },
  slos: { directories: ['domain/slo'], only: /(?<!-text)\.ts$/, tests: ['domain/slo', 'harness/gates'] },
  steps: {
    directories: ['harness/run/steps', 'harness/plan/steps'],
    only: /./,
    tests: ['harness/plan', 'harness/run', 'harness/test/steps'],
  },
  checkers: { directories: ['workloads/checkers'], only: /^(?!.*\/maelstrom\/)/, tests: ['workloads'] },
};

const PAIRS = [
  ['===', '!=='],
  ['<', '>='],
  ['>', '<='],
  ['&&', '||'],
  ['+', '-'],
  ['*', '/'],
  ['min', 'max'],
  ['some', 'every'],
] as const;
const OPPOSITES = new Map<string, string>(PAIRS.flatMap(([a, b]) => [[a, b] as const, [b, a] as const]));

/** Swaps an operator or a call for its opposite, or drops a negation. What only builds a text is left alone. */
export function mutationsOf(text: string): Mutation[] {
  const source = ts.createSourceFile('source.ts', text, ts.ScriptTarget.Latest, true);
  const found: Mutation[] = [];
  const add = (offset: number, from: string, to = OPPOSITES.get(from)): void => {
    if (to !== undefined) found.push({ offset, from, to, line: source.getLineAndCharacterOfPosition(offset).line + 1 });
  };
  const swap = (token: ts.Node): void => add(token.getStart(), token.getText());
  const visit = (node: ts.Node): void => {
    if (ts.isTemplateExpression(node) || ts.isThrowStatement(node)) return;
    if (ts.isBinaryExpression(node)) swap(node.operatorToken);
    if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)) swap(node.expression.name);
    if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
      add(node.getStart(), '!', '');
    ts.forEachChild(node, visit);
  };
  visit(source);
  return found;
}

export const mutate = (text: string, { offset, from, to }: Mutation): string =>
  text.slice(0, offset) + to + text.slice(offset + from.length);

export function drawMutants(seed: string, perArea: number): Mutant[] {
  return Object.entries(AREAS).flatMap(([area, { directories, only, tests }]) =>
    directories
      .flatMap((directory) =>
        readdirSync(join(ROOT, directory), { recursive: true }).map((name) => `${directory}/${name}`),
      )
      .filter((file) => /(?<!\.test|\.testkit)\.ts$/.test(file) && only.test(file))
      .flatMap((file) => {
        const text = readFileSync(join(ROOT, file), 'utf8');
        const lines = text.split('\n');
        // The hash has the line's text, so that a change elsewhere in the file does not alter the draw.
        return mutationsOf(text).map((mutation) => {
          const column = mutation.offset - text.lastIndexOf('\n', mutation.offset);
          const key = [seed, file, lines[mutation.line - 1], column].join('\n');
          return { ...mutation, file, near: tests, hash: createHash('sha256').update(key).digest('hex') };
        });
      })
      .sort((a, b) => (a.hash < b.hash ? -1 : 1))
      .slice(0, perArea)
      .map(({ hash: _, ...mutant }, index) => ({ ...mutant, name: `${area}-${index + 1}` })),
  );
}
