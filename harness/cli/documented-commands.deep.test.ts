/** Every command in the manual, the examples and the help must be accepted by the real parser. */
// @module-tag slow

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CommanderError } from 'commander';
import { expect, test } from 'vitest';
import { callCli } from './call-cli.testkit.ts';
import { createProgram } from './program.testkit.ts';

const silent = { stdout: { write: () => true }, stderr: { write: () => true }, environment: {} };
const createSilent = () => createProgram(silent, () => undefined);
const { commands } = createSilent();
const COMMANDS = commands.map((command) => command.name());
const SCRIPTS = Object.keys(JSON.parse(readFileSync('package.json', 'utf8')).scripts);

/** Matches text that starts with a command, or with a bare flag. */
const COMMAND_START = new RegExp(
  `^((\\w+=\\S* )*(npm run [\\w-]|npx --no hearsay |hearsay [a-z]|node .*cli\\.js )|(${COMMANDS.join('|')}) |--[a-z-]+( |$))`,
);

/** Splits the first shell command into arguments, dropping any comment, pipe, or remark after two spaces. */
function splitArgs(text: string): string[] {
  const [command = ''] = /^('[^']*'|"[^"]*"| (?![ #|>&])|[^\s'"])*/.exec(text) ?? [];
  const args = command.match(/('[^']*'|"[^"]*"|[^\s'"])+/g) ?? [];
  return args.map((arg) => arg.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}

/**
 * Returns the parser's error, if any. `isPart`: the text is a fragment such as `shrink` or `--loss`, so arguments may
 * be missing.
 */
async function parse(argv: readonly string[], isPart: boolean): Promise<string | undefined> {
  const program = createSilent();
  for (const command of program.commands.flatMap((parent) =>
    parent.commands.length > 0 ? parent.commands : [parent],
  )) {
    command.action(() => undefined);
    if (isPart) for (const option of command.options) option.makeOptionMandatory(false);
  }
  // The CLI loads custom protocols before parsing and replaces their paths with names; imitate that.
  const args = argv.map((arg, at) => (argv[at - 1] === '--protocol' ? arg.replace(/^\.\/(.*\/)?|\.mjs$/g, '') : arg));
  try {
    await program.parseAsync(args, { from: 'user' });
    return undefined;
  } catch (error) {
    const { code, exitCode, message } = error as CommanderError;
    const isMissing = isPart && /^commander\.(help|missingArgument|optionMissingArgument)$/.test(code);
    return isMissing || (error instanceof CommanderError && exitCode === 0) ? undefined : message;
  }
}

/** Arguments that refer to files, containers or programs on the reader's machine. */
const EXTERNAL_ARG = /^(--(attach|binary|config|program|plan)|\.?\.?\/.*|NAME)$/;
/** Flags that do not affect the plan. */
const NON_PLAN_FLAGS = ['--baseline', '--out', '--runs', '--slo'];

/**
 * Builds the plan and returns any usage error. Names of protocols, systems, settings and workloads are only resolved at
 * this stage.
 */
async function plan(argv: readonly string[]): Promise<string | undefined> {
  if (argv[0] !== 'nemesis' || argv.some((arg) => EXTERNAL_ARG.test(arg))) return undefined;
  const planned = argv.filter((arg, at) => ![arg, argv[at - 1] ?? ''].some((each) => NON_PLAN_FLAGS.includes(each)));
  // A plan takes only one value of a sweep such as `--set swim.suspicionMultiplier=1..10`.
  const single = planned.map((arg, at) => (planned[at - 1] === '--set' ? arg.replace(/(\.\.|,).*/, '') : arg));
  const { code, stderr } = await callCli(...single, '--plan-only');
  return code === 64 ? stderr : undefined;
}

/** Returns the error, if any, in a documented command such as `npm run nemesis -- --loss 0.1`. */
async function check(text: string, isPart = false): Promise<string | undefined> {
  const args = splitArgs(text.replace(/^(\w+=\S* )+/, ''));
  if (text.startsWith('--')) {
    const accepting = commands.filter((command) =>
      [command, ...command.commands].some(({ options }) => options.some(({ long }) => long === args[0])),
    );
    const errors = await Promise.all(
      accepting.map((command) =>
        parse([command.name(), ...command.commands.slice(0, 1).map((first) => first.name()), ...args], true),
      ),
    );
    return errors.includes(undefined) ? undefined : (errors[0] ?? 'no command has this flag');
  }
  const program = args.findIndex((arg) => arg === 'hearsay' || arg.endsWith('cli.js'));
  let argv = args.slice(program + 1);
  if (args[0] === 'npm') {
    const [script = '', dashes = '--', ...given] = args.slice(2).filter((arg) => arg !== '-s');
    if (!SCRIPTS.includes(script)) return 'package.json has no such script';
    if (dashes !== '--') return 'without -- before them, npm keeps the flags';
    argv = script === 'hearsay' ? given : [script, ...given];
    if (script !== 'hearsay' && !COMMANDS.includes(script)) return undefined;
  }
  if (args[0] === 'npx' && argv[0]?.startsWith('-')) return 'before a command, npx keeps the flags';
  // `hearsay COMMAND` is a placeholder.
  if (/^[A-Z]+$/.test(argv[0] ?? '')) return undefined;
  return (await parse(argv, isPart)) ?? (isPart ? undefined : await plan(argv));
}

interface Documented {
  readonly location: string;
  readonly text: string;
  readonly isPart?: boolean;
}

function inPage(location: string): Documented[] {
  const page = readFileSync(location, 'utf8');
  const block = /^```[\s\S]*?^```$|^ {4}.*$/gm;
  const lines = (page.match(block) ?? [])
    .flatMap((text) => text.split('\n'))
    .map((line) => line.replace(/^.*?(?=(\w+=\S* )*(npm run|npx --no) )/, '').trim());
  const inline = [...page.replace(block, '').matchAll(/`([^`]+)`/g)].map(([, text = '']) => text.replace(/\s+/g, ' '));
  return [...lines.map((text) => ({ location, text })), ...inline.map((text) => ({ location, text, isPart: true }))];
}

function inExamples(): Documented[] {
  const entries = ['docker', 'examples'].flatMap((name) => readdirSync(name, { recursive: true, withFileTypes: true }));
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return files.flatMap((location) => {
    const calls =
      readFileSync(location, 'utf8').match(/(\w+=\S* )*(npm run|npx --no) [^`\n]*|(?<=`)hearsay [^`]+/g) ?? [];
    return calls.map((text) => ({ location, text }));
  });
}

async function inHelp(): Promise<Documented[]> {
  const helps = await Promise.all(COMMANDS.map(async (name) => (await callCli(name, '--help')).stdout));
  return helps.flatMap((help, at) =>
    (help.match(/(?<=^ {2})hearsay .*/gm) ?? []).map((text) => ({ location: `hearsay ${COMMANDS[at]} --help`, text })),
  );
}

test('the CLI accepts every documented command', async () => {
  const pages = ['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'tools/README.md'];
  for (const directory of ['docs', 'corpus']) {
    const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
    pages.push(...names.filter((name) => name.endsWith('.md')).map((name) => join(directory, name)));
  }
  const sources = [pages.flatMap(inPage), inExamples(), await inHelp()];
  const errors: string[] = [];
  for (const source of sources) {
    const calls = source.filter(({ text }) => COMMAND_START.test(text));
    expect(calls.length).toBeGreaterThan(15);
    for (const { location, text, isPart } of calls) {
      const error = await check(text, isPart);
      if (error !== undefined) errors.push(`${location}: ${text}: ${error}`);
    }
  }
  expect(errors).toEqual([]);
});

test.each([
  ['npm run nemesis -- --los 0.1', 'unknown option'],
  ['hearsay nemesis --loss 1.5   # too much', '--loss'],
  ['npm run nemesis --loss 0.1', 'npm keeps the flags'],
  ['npx --no hearsay nemesis --los 0.1', 'unknown option'],
  ['npx --no hearsay --help', 'npx keeps the flags'],
  ['npm run nemeses', 'no such script'],
  ['npm run hearsay -- shrink', 'missing required argument'],
  ['hearsay nemesis --set swim.nonsense=1', 'nonsense'],
  ['hearsay nemesis --system serf --workload chess', 'chess'],
  ['--kill n1 --fault-for 30', '--fault-for'],
  ['--murder n1', 'no command has this flag'],
])('detects the error in %s', async (text, message) => {
  expect(await check(text)).toContain(message);
});
