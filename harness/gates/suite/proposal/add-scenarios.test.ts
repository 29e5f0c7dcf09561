import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { scenariosIn, withScenarios } from './add-scenarios.ts';

const added = () => scenariosIn('scenarios:\n  old: {}\n  new:\n    kill: one # 5 µs\n', ['new']);
const HEAD = '# Größe\nscenarios:\n    own:   { kill: 1 }  # ours\n    last:\n        loss: 1%\n        # delay: 1s\n';
const TAIL = '\n# Later\ncapacity: {members: 9}';

test.each<[string, (text: string) => Buffer]>([
  ['UTF-8', (text) => Buffer.from(text)],
  ['a byte-order mark and CRLF', (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`)],
  ['CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-16LE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16BE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ['invalid UTF-8', (text) => Buffer.concat([Buffer.from('# é\n', 'latin1'), Buffer.from(text)])],
])('a file with %s keeps its bytes', (_, encode) => {
  const expected = encode(`${HEAD}    new:\n      kill: one # 5 µs\n${TAIL}`);
  expect(withScenarios(encode(HEAD + TAIL), added())?.toString('latin1')).toBe(expected.toString('latin1'));
});

test.each([
  'scenarios: { own: { kill: 1 } }',
  'scenarios: { own, }\nruns: 2',
  '{\n "scenarios": {\n  "own": {}\n }\n}',
  'scenarios:\n  own:',
  'scenarios:\n  own: # none\nruns: 2\n...\n',
  'x-a: &a { kill: 1 }\nscenarios:\n own: *a\n',
  'scenarios:\n  own:\n    expect:\n      ghosts: |\n        two\n\n        lines\n\nruns: 2\n',
])('%j gets the scenario, and keeps its meaning', (text) => {
  const old = parse(text);
  const scenarios = { ...old.scenarios, new: { kill: 'one' } };
  expect(parse(`${withScenarios(Buffer.from(text), added())}`)).toEqual({ ...old, scenarios });
});

test('scenarios that are an alias are left alone', () => {
  expect(withScenarios(Buffer.from('x-a: &a { own: {} }\nscenarios: *a\n'), added())).toBeUndefined();
});
