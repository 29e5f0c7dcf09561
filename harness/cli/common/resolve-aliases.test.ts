import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { expect, test } from 'vitest';
import { COMMAND_ALIASES, FLAG_ALIASES } from '../../app/options/aliases.ts';
import { callCli, callCliWithEnv } from '../call-cli.testkit.ts';
import { createProgram } from '../program.testkit.ts';
import { resolveAliases } from './resolve-aliases.ts';

const silent = { stdout: { write: () => true }, stderr: { write: () => true }, environment: {} };

/** Returns what the command's action would receive. */
async function requestOf(line: string) {
  const program = createProgram(silent, () => undefined);
  let request: { command: string; args: readonly string[]; options: Record<string, unknown> } | undefined;
  const intercept = (command: CommandUnknownOpts): void => {
    for (const child of command.commands) intercept(child);
    if (command.commands.length > 0) return;
    command.action(() => {
      request = { command: command.name(), args: command.args, options: command.opts() };
    });
  };
  intercept(program);
  await program.parseAsync(resolveAliases(line.trim().split(/ +/), program), { from: 'user' });
  if (request === undefined) throw new Error(`no command ran: ${line}`);
  return request;
}

const REQUIRED: Readonly<Record<string, string>> = { compare: 'a b', shrink: 'p', replay: 'p', watch: '--system serf' };

/** A valid value of each leading flag that takes one. */
const VALUES: Readonly<Record<string, string>> = {
  '--members': '5',
  '--program': './p',
  '--rtt': '80ms',
  '--min-change': '5%',
  '--runs': '3',
  '--max-runs': '3',
  '--max-detection': '10s',
  '--max-bandwidth': '1kB/s',
  '--validate': 'serf',
  '--parallel': '2',
  '--profile': 'quick',
  '--for': '1m',
  '--confirm-on': 'local',
  '--addresses': '127.0.0.1:1',
  '--system': 'serf',
  '--cases': 'death',
  '--baseline-binary': './old',
  '--run-id': '0123abcd',
};

const USES = FLAG_ALIASES.flatMap(({ commands, ...entry }) => commands.map((command) => ({ command, ...entry })));

test.each(USES)('$command $alias is $flag', async ({ command, alias, flag, implies }) => {
  const start = `${command} ${REQUIRED[command] ?? ''}`;
  const value = VALUES[flag] ?? '';
  const leading = await requestOf(`${start} ${flag} ${implies ?? value}`);
  expect(leading).not.toEqual(await requestOf(start));
  expect(await requestOf(`${start} ${alias} ${value}`)).toEqual(leading);
  if (value !== '') expect(await requestOf(`${start} ${alias}=${value}`)).toEqual(leading);
  await expect(requestOf(`${start} ${alias} ${value} ${flag} ${implies ?? value}`)).rejects.toThrow(
    `${alias} and ${flag} are the same option; give ${flag} once`,
  );
});

const SAME_LINES = [
  ['report run --json', 'check run --write --json'],
  ['new-protocol mine --from swim', 'new protocol mine --from swim'],
  ['new-protocol --from swim mine', 'new protocol mine --from swim'],
  ['new-system mine', 'new system mine'],
  ['check-system ./mine.mjs', 'doctor --system ./mine.mjs'],
  ['check-system --binary ./b ./mine.mjs', 'doctor --system ./mine.mjs --binary ./b'],
  ['check-system -- ./mine.mjs', 'doctor --system ./mine.mjs'],
  ['compare --nodes 5 --baseline=old', 'nemesis --members 5 --baseline old'],
  ['nemesis --profile default', 'nemesis --profile production'],
  ['explore --settings drawn', 'explore --profile random'],
  ['explore --system serf --profile=default', 'explore --system serf --profile production'],
  ['shrink p --timeout 1m --for local', 'shrink p --for 1m --confirm-on local'],
  ['nemesis --kill --nodes 5', 'nemesis --members 5 --kill'],
] as const;

test.each(SAME_LINES)('%s is %s', async (released, leading) => {
  expect(await requestOf(released)).toEqual(await requestOf(leading));
});

test('every alias of a command is tried above', () => {
  const tried = SAME_LINES.map(([released]) => released.split(' ')[0]);
  expect(tried).toEqual(expect.arrayContaining(COMMAND_ALIASES.map(({ alias }) => alias)));
});

test('a value or an argument that looks like an alias stays as it is', async () => {
  expect((await requestOf('nemesis --seed --nodes')).options).toEqual({ seed: '--nodes' });
  expect((await requestOf('nemesis --seed default')).options).toEqual({ seed: 'default' });
  expect((await requestOf('shrink -- --runs')).args).toEqual(['--runs']);
});

test.each([
  ['nemesis --nodes 1', '--members'],
  ['nemesis --formed=yes', '--formed=yes'],
  ['explore --threads 1 --worlds 1', '--threads and --worlds'],
  ['check-system', '--system'],
])('%s is refused in one line that names %s', async (line, name) => {
  const { code, stdout, stderr } = await callCli(...line.split(' '));
  expect([code, stdout]).toEqual([64, '']);
  expect(stderr.trim().split('\n')).toEqual([expect.stringContaining(name)]);
});

test('an alias that npm swallowed is refused too', async () => {
  const { code, stderr } = await callCliWithEnv({ npm_config_nodes: '5' }, 'nemesis', '--plan-only');
  expect([code, stderr]).toEqual([64, expect.stringContaining('--nodes=5')]);
});

test.each([
  ['help report', 'check'],
  ['check-system --help', 'doctor'],
  ['new-protocol --help', 'new protocol'],
])('%s shows the help of %s', async (line, command) => {
  expect((await callCli(...line.split(' '))).stdout).toContain(`Usage: hearsay ${command} `);
});
