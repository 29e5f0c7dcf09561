/** A project whose protocol delivers each value twice in some fraction of its runs. */
import { readdirSync, readFileSync } from 'node:fs';
import { commit, enterProject, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { callCliWithEnv } from '../../cli/call-cli.testkit.ts';

const DELIVER = /^ {2}ctx\.emit\(\{ kind: 'deliver'.*\n/m;
const START = "    if (event.type === 'message')";

/** The first member draws once in each run whether it has the bug. */
const protocolWithBugIn = (fraction: number): string =>
  protocolWithFanout(5)
    .replace(DELIVER, (line) => `${line}if (state.hasBug) ${line}`)
    .replace(
      START,
      `if (event.type === 'start') state.hasBug = ctx.self === 'n1' && ctx.random.next() < ${fraction};\n${START}`,
    );

export const SIMULATED = 'protocol: ./protocol.mjs\ncluster: sim\nmembers: 3\nrate: 10/s\n';

/** Commits the old build, and leaves the new one in the working tree. */
export function enterChange(text: string, oldFraction: number, newFraction: number): void {
  const files = { 'hearsay.yaml': SIMULATED + text, 'protocol.mjs': protocolWithBugIn(oldFraction) };
  commit(enterProject({ ...files, '.gitignore': 'out*\nruns\n' }));
  writeFiles('.', { 'protocol.mjs': `${protocolWithBugIn(newFraction)}// changed\n` });
}

export const hearsay = (...args: string[]) => callCliWithEnv({ HEARSAY_PROTOCOLS: './protocol.mjs' }, ...args);

export const jsonIn = (path: string) => JSON.parse(readFileSync(path, 'utf8'));

export const runNumbersIn = (dir: string): number[] =>
  readdirSync(dir)
    .flatMap((name) => name.match(/(?<=^run-)\d+$/) ?? [])
    .map(Number)
    .sort((a, b) => a - b);
