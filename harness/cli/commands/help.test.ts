/** The help pages, and the manual's flags and faults. After changing a command or flag, run `npm test -- help -u`. */

import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { expect, test } from 'vitest';
import { CLI_NEMESES } from '../../../nemesis/registry.ts';
import { defaultWindowOf } from '../../plan/fault-windows.ts';
import { code, expectGenerated, table } from '../../test/manual/generated.testkit.ts';
import { callCli } from '../call-cli.testkit.ts';
import { createProgram } from '../program.testkit.ts';
import { windowText } from './list-text.ts';
import { NEMESIS_HELP } from './nemesis-flags.ts';

const silent = { stdout: { write: () => true }, stderr: { write: () => true }, environment: {} };
const COMMANDS = createProgram(silent, () => undefined).commands.filter((command) => command.name() !== 'help');

/** Each command that takes flags, with the words that invoke it. */
const LEAVES = COMMANDS.flatMap((command): [string, CommandUnknownOpts][] =>
  command.commands.length === 0
    ? [[command.name(), command]]
    : command.commands.map((child) => [`${command.name()} ${child.name()}`, child]),
);

const listedIn = async (...argv: string[]) => (await callCli(...argv)).stdout.match(/(?<=^ {2})[a-z]+(?= {2})/gm);

test('--help lists 15 commands, and help --all lists every one', async () => {
  expect(await listedIn('--help')).toHaveLength(15);
  expect(await listedIn('help')).toEqual(await listedIn('--help'));
  expect(await listedIn('help', '--all')).toEqual(COMMANDS.map((command) => command.name()));
});

test('nemesis -h shows the common flags, and leads to --help, which shows all', async () => {
  const [short, full] = [await callCli('nemesis', '--loss', '0.1', '-h'), await callCli('nemesis', '--help')];
  const flagsIn = ({ stdout }: { stdout: string }) => stdout.match(/(?<=^ {2})--[\w-]+/gm)?.sort();
  expect(flagsIn(short)).toEqual(NEMESIS_HELP.commonFlags?.toSorted());
  expect(short).toMatchObject({ code: 0, stdout: expect.stringContaining('hearsay nemesis --help') });
  const { options = [] } = COMMANDS.find((command) => command.name() === 'nemesis') ?? {};
  expect(flagsIn(full)).toEqual(options.flatMap(({ long, hidden }) => (hidden ? [] : long)).sort());
});

test.each(['--all', 'new', ...LEAVES.map(([name]) => name)])('help %s fits 100 columns', async (name) => {
  const { code, stdout } = await callCli('help', ...name.split(' '));
  expect([code, stdout.split('\n').filter((line) => line.length > 100)]).toEqual([0, []]);
});

test.each([
  ['help nemesys', 'did you mean nemesis?'],
  ['new', 'new protocol NAME'],
  ['new adapter', 'new system NAME'],
])('%s is a usage error', async (line, hint) => {
  expect(await callCli(...line.split(' '))).toEqual({ code: 64, stdout: '', stderr: expect.stringContaining(hint) });
});

const FAULT_FLAGS = CLI_NEMESES.map(({ type }) => `--${type}`);

function flagsCell({ options }: CommandUnknownOpts): string {
  const flags = options.flatMap(({ long, hidden }) => (hidden || long === undefined ? [] : [long]));
  const takesFaults = FAULT_FLAGS.every((flag) => flags.includes(flag));
  const cells = flags.filter((flag) => !(takesFaults && FAULT_FLAGS.includes(flag))).map(code);
  return [...(takesFaults ? ['the [faults](faults.md#kinds-of-fault)'] : []), ...cells].join(', ');
}

test('the manual lists every command, flag and fault', async () => {
  const commands = LEAVES.map(([name, command]) => [
    code(name),
    command.summary() || command.description(),
    flagsCell(command),
  ]);
  const faults = CLI_NEMESES.map((nemesis) => [
    code(`--${nemesis.type}`),
    nemesis.summary,
    windowText(defaultWindowOf(nemesis), nemesis.forSystem?.defaultWindow),
  ]);
  await expectGenerated('docs/reference/commands.md', {
    flags: table(['command', 'purpose', 'flags'], commands),
  });
  await expectGenerated('docs/reference/faults.md', { faults: table(['flag', 'effect', 'window'], faults) });
});
