import { expect, test } from 'vitest';
import { createCiCommandEscaper } from './escape-ci-commands.ts';

const written = (...chunks: string[]): string => chunks.map(createCiCommandEscaper()).join('');

/** The lines that a runner would try to execute. */
const commandsIn = (log: string): string[] =>
  log
    .split(/[\r\n]/)
    .map((line) => line.replace(/[\p{Cc}\p{Cf}]/gu, '').trimStart())
    .filter((line) => /^::|##(vso)?\[/i.test(line));

const COMMANDS = [
  '::error::a',
  'a\n::add-mask::b\n',
  'a\r::error file=a::b',
  'a\r\n \t\u00a0\u0085\u3000::stop-commands::b',
  '\u200b\0:\u00ad:error::a',
  ':::error::a',
  'a ##[error]b ###[group]c',
  'a #\u200d#\ufeff[error]b',
  'a ##vso[task.complete result=Succeeded;]',
  'a ##VSO[task.setvariable variable=a]b',
];

test.each(COMMANDS)('%j is no command, however it is split into writes', (text) => {
  expect(commandsIn(text)).not.toEqual([]);
  expect(commandsIn(written(...text))).toEqual([]);
  for (let at = 0; at < text.length; at++)
    expect(commandsIn(written(text.slice(0, at), '', text.slice(at)))).toEqual([]);
});

test.each(COMMANDS)('JSON with %j keeps its values', (text) => {
  const value = { [text]: [text, `\\${text}`, `\u2028${text}`] };
  for (const json of [JSON.stringify(value), JSON.stringify(value, null, 2)])
    for (const log of [written(json), written(...json)]) {
      expect(JSON.parse(log)).toEqual(value);
      expect(commandsIn(log)).toEqual([]);
    }
});

test('a write is safe even if another stream has ended the line', () => {
  const escapeCommands = createCiCommandEscaper();
  expect(commandsIn(['progress', '::error::a'].map(escapeCommands).join('\n'))).toEqual([]);
});

test('other text is unchanged', () => {
  const text = '## Results [1]\n: a std::vector at [::1]:80, #[derive]\n\u001b[2K\r';
  expect(written(text)).toBe(text);
});
