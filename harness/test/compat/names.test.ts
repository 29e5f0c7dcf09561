/** Every command, flag and name of an earlier release still exists. */
import { readFileSync } from 'node:fs';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { resolveAliases } from '../../cli/common/resolve-aliases.ts';
import { createProgram } from '../../cli/program.testkit.ts';
import { fixtureLines, fixtures } from './fixtures.testkit.ts';

const silent = { write: () => true };
const program: CommandUnknownOpts = createProgram({ stdout: silent, stderr: silent, environment: {} }, () => undefined);

/** `line` has a command and a flag, as in `nemesis --kill [targets]`. */
function isAccepted(line: string): boolean {
  const [name = '', released = '', placeholder] = line.split(' ');
  const words = resolveAliases([name, released, ...(placeholder ? ['1'] : [])], program);
  const command = words.reduce(
    (parent, word) => parent.commands.find((each) => each.name() === word) ?? parent,
    program,
  );
  const implied = resolveAliases([name], program);
  const [flag, value = '-'] = words.filter(
    (word, index) => index > 0 && (word === released || !implied.includes(word)),
  );
  const option = command.options.find(({ long }) => long === flag);
  if (option === undefined) return false;
  if (placeholder?.startsWith('[')) return option.optional;
  return option.optional || option.required !== value.startsWith('-');
}

test.each(fixtures(/flags\.txt$/))('accepts each flag of %s, with a value if it took one', (file) => {
  expect(fixtureLines(file).filter((line) => !isAccepted(line))).toEqual([]);
});

test.each([
  'nemesis --absent',
  'absent --json',
  'report --absent',
  'nemesis --seed',
  'nemesis --seed [s]',
  'nemesis --json <s>',
])('would notice the loss of %s', (line) => expect(isAccepted(line)).toBe(false));

test.each(fixtures(/names\.txt$/))('lists each name of %s under its heading', async (file) => {
  const sections = (await callCli('list')).stdout.split(/^(?=\S)/m);
  const listed = sections.flatMap((text) =>
    text.match(/(?<=^ {2})\S+/gm)?.map((name) => `${/\w+/.exec(text)} ${name}`),
  );
  expect(fixtureLines(file).filter((line) => !listed.includes(line.replace('SCENARIOS', 'PRESETS')))).toEqual([]);
});

test.each(fixtures(/action\.txt$/))('the GitHub Action has each input and output of %s', (file) => {
  const { inputs, outputs } = parse(readFileSync(new URL('../../../action.yml', import.meta.url), 'utf8'));
  expect(Object.keys({ ...inputs, ...outputs })).toEqual(expect.arrayContaining(fixtureLines(file)));
});
