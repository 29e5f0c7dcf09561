/** The blocks come from Go's own cover tool. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { withScratch } from '../../../../harness/host/scratch.ts';
import { hasGo } from '../build/go-modules.testkit.ts';
import { blocksIn } from '../build/instrument.ts';
import { changeBetween, FIRST_OLD_BLOCK } from './code-change.ts';

const SOURCE = `package list

import (
	"log"
	"math/rand"
)

const limit = 3

func (l *List) Probe(n int) { // entry
	if n > limit { // large
		log.Println("größer", n)
		l.drop(n)
	} else if n < 0 { // negative
		l.count--
	}
	switch n { // after
	case 1: // one
		l.count++
	case 2: // two
		l.count += rand.Int()
	}
}

func (l *List) drop(n int) { // drop
	go func() { // closure
		l.count = min(n, 0)
	}()
}

func min(a, b int) int { // min
	return a
}
`;

function blocksOf(text: string) {
  const annotated = withScratch(({ path }) => {
    writeFileSync(join(path, 'list.go'), text);
    return execFileSync('go', ['tool', 'cover', '-mode=set', '-var=x', join(path, 'list.go')], { encoding: 'utf8' });
  });
  const blocks = blocksIn(annotated.split('\nvar x = struct')[1] ?? '');
  const lines = text.split('\n');
  const names = blocks.map(([line, column]) => {
    const [previous = '', own = ''] = [lines[line - 2], lines[line - 1]];
    // Since Go 1.27, a block starts at its first statement, and not at its brace.
    const isOpened = own.slice(0, column - 1).trim() === '' && /[{:] \/\//.test(previous);
    return /\/\/ (\w+)/.exec(isOpened ? previous : own)?.[1];
  });
  return { blocks, names };
}

/** Names each block by the comment on the line that opens it. */
function changeTo(text: string, { others = {}, isBuilt = true, from = SOURCE } = {}) {
  const file = { package: 'example.org/list', name: 'list.go', isBuilt };
  const [old, next] = [blocksOf(from), blocksOf(text)];
  const covered = ({ blocks }: typeof old) => (isBuilt ? [{ ...file, blocks, exported: {} }] : []);
  const change = changeBetween(
    { files: [{ ...file, text: from }], others: {} },
    { files: [{ ...file, text }], others },
    { old: covered(old), new: covered(next) },
  );
  const nameOf = (block: number) =>
    block < FIRST_OLD_BLOCK ? next.names[block] : `old ${old.names[block - FIRST_OLD_BLOCK]}`;
  const lines = change.lines.map(({ line, blocks }) => `${line} ${blocks.map(nameOf)}`.trim());
  return { ...change, lines, guards: change.guards?.map(nameOf).sort(), nameOf };
}

function edited(from: string, to: string): string {
  expect(SOURCE).toContain(from);
  return SOURCE.replace(from, to);
}

describe.skipIf(!hasGo)('the change between two Go sources (needs go)', () => {
  it.each<[string, string, string, string[], string[] | undefined]>([
    ['a condition', 'n > limit', 'n >= limit', ['11 entry'], ['entry']],
    ['the condition of an else if', 'n < 0', 'n <= 0', ['14 negative'], ['negative']],
    ['a deleted call', '\t\tl.drop(n)\n', '', ['13 large'], ['large']],
    ['the only statement of a case', '\t\tl.count++\n', '', ['19 after'], ['after']],
    ['the value of a case', 'case 2', 'case 3', ['20 after'], ['after']],
    ['a deleted case', '\tcase 1: // one\n\t\tl.count++\n', '', ['18 old one'], ['after', 'entry']],
    ['a closure', 'min(n, 0)', 'min(n, 1)', ['27 closure'], ['closure']],
    [
      'a statement that moves to another branch',
      '\t\tl.drop',
      '\t} else if n == 9 { // nine\n\t\tl.drop',
      ['13 nine'],
      ['entry', 'nine'],
    ],
    ['another import of the same name', 'math/rand', 'math/rand/v2', ['21 two'], ['two']],
    ['a constant', 'limit = 3', 'limit = 4', ['8 entry'], undefined],
    ['a signature', 'drop(n int)', 'drop(n int, _ ...int)', ['25 drop'], undefined],
    ['an import for its side effects', '\t"log"', '\t_ "expvar"\n\t"log"', [], undefined],
    ['a function that hid a built-in one', 'func min(a, b int) int { // min\n\treturn a\n}\n', '', [], ['closure']],
  ])('locates %s', (_, from, to, lines, guards) => {
    expect(changeTo(edited(from, to))).toMatchObject({ lines, guards });
  });

  it.each([
    ['a guard', 'if a < 0 { // guard\nreturn 0\n}', ['32 old guard']],
    ['a guard on one line', 'if a < 0 { return 0 } // guard', ['32 old guard']],
    ['a long condition', 'if a < 0 &&\nb < 0 { // guard\nreturn 0\n}', ['32 old guard']],
    ['two branches', 'if a < 0 { // yes\na++\n} else { // no\na--\n}', ['32 old yes', '32 old no']],
    ['a guard that ends like its function', 'if a < 0 { // guard\nreturn a\n}', ['32 old guard']],
    ['a loop', 'for a > b { // loop\na--\n}', ['32 old loop']],
    ['a statement and a guard', 'a++\nif a < 0 { // guard\nreturn 0\n}', ['32 old guard', '32 min']],
    ['a literal', '_ = []int{\n1,\n}', ['32 min']],
  ])('leaves the branches to the old build after deleting %s', (_, deleted, lines) => {
    const from = edited('\treturn a', `${deleted}\n\treturn a`);
    expect(changeTo(SOURCE, { from })).toMatchObject({ lines, guards: ['min'] });
  });

  it('finds a deleted guard at the end of a block', () => {
    const from = edited('l.count--', 'l.count--\nif n < 9 { // guard\nreturn\n}');
    expect(changeTo(SOURCE, { from })).toMatchObject({ lines: ['16 old guard'], guards: ['negative'] });
  });

  it('finds a deleted guard beside an edited line', () => {
    const from = edited('\treturn a', 'if a < 0 { // guard\nreturn 0\n}\nreturn b');
    expect(changeTo(SOURCE, { from }).lines).toEqual(['32 min', '33 old guard']);
  });

  it('sees nothing in comments, CRLF, a byte order mark or the order of functions', () => {
    const [head = '', last = ''] = SOURCE.split(/(?=func min)/);
    const moved = head.replace('func (l *List) Probe', `${last}/* if x {\n */ func (l *List) Probe`);
    expect(changeTo(`\ufeff${moved.replaceAll('\n', '\r\n')}`)).toMatchObject({ lines: [], guards: [] });
  });

  it('cannot rule out an effect of other inputs, and lists the lines of a file that is not built', () => {
    expect(changeTo(SOURCE, { others: { 'a/b.go': '1' } })).toMatchObject({
      uncovered: ['a/b.go'],
      lines: [],
      guards: undefined,
      words: undefined,
    });
    expect(changeTo(edited('n < 0', 'n < 1'), { isBuilt: false })).toMatchObject({ lines: ['14'], guards: [] });
  });

  it('knows the way to a change, through branches and callers', () => {
    const { predecessors, nameOf, isConcurrent } = changeTo(edited('return a', 'return b'));
    expect([...predecessors.keys()].map(nameOf)).toEqual(['min', 'closure', 'drop', 'large', 'entry']);
    expect(isConcurrent).toBe(false);
  });

  it('has the words of changed strings only', () => {
    expect(changeTo(edited('"größer"', '"too large: %d\\nbytes"')).words).toEqual(['too', 'large', 'bytes']);
    expect(changeTo(edited('n > limit', 'n < limit')).words).toEqual([]);
  });
});

it('does not take a field for an import of the same name, when a function moves to another file', () => {
  const [head, moved] = ['package a\nimport "log"\nvar _ = log.Ldate\n', 'func f(x T) {\n\tx.log.Print()\n}\n'];
  const inputs = (...texts: string[]) => ({
    files: texts.map((text, index) => ({ package: 'a', name: `${index}.go`, text, isBuilt: true })),
    others: {},
  });
  expect(changeBetween(inputs(head + moved), inputs(head, `package a\n${moved}`), { old: [], new: [] })).toMatchObject({
    lines: [],
    guards: [],
  });
});
