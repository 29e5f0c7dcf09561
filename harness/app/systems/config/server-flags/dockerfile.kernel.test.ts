// @module-tag slow
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of Dockerfiles
/** Compares the reader with the engine's own builder, on seeded, generated Dockerfiles. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { split } from '../../../../../util/rng.ts';
import { engineAt } from '../../../../clusters/docker/engine/engine.ts';
import { skipLoudly, startTestEngine, type TestEngine } from '../../../../clusters/docker/engine.testkit.ts';
import { build } from '../../../../clusters/docker/image/built-image.ts';
import { awaitProgress } from '../../../../clusters/docker/image/image.ts';
import { seedCount } from '../../../../test/e2e/scenario.testkit.ts';
import { containerOfDockerfile } from './dockerfile.ts';
import { NO_FILES } from './server-files.ts';

const FILES = seedCount(20);
const VALUES = [
  '1',
  '"2 3"',
  "'$A'",
  '"$A x"',
  '$A',
  '${A}4',
  '${G:-5}',
  '${A:+6}',
  '\\$A',
  'a\\ b',
  '"a\\"b"',
  '#7',
  ';8',
  '""',
];
const BREAKS = ['\\\n', '\\  \n', '\\\n# a comment \\\n', '\\\n\n', '\\\n  # indented\n'];

/** Every stage sets A, since the reader leaves a variable unknown that a base image may have. */
function generate(seed: number): string {
  const random = split('dockerfile', seed);
  const pick = <T>(items: readonly T[]): T => items[random.int(items.length)] as T;
  const instruction = (): string =>
    pick([
      () => `ENV ${pick(['A', 'B'])}=${pick(VALUES)} C=${pick(VALUES)}`,
      () => `env B ${pick(VALUES)}  ${pick(VALUES)}`,
      () => pick(['ARG G', 'ARG G=9']),
      () => `${pick(['CMD', 'ENTRYPOINT'])} server ${pick(VALUES)} ${pick(VALUES)}`,
      () => `${pick(['CMD', 'ENTRYPOINT'])} ${pick(['["server", "$A"]', "['server']", '[ "a b" ]'])}`,
      () => `WORKDIR /d${pick(['', '/${G:-e}'])}`,
    ])();
  const broken = (line: string): string => {
    const at = 1 + random.int(line.length - 1);
    // A line that would start with # is a comment, and older builders differ on two backslashes.
    const canBreak = line[at - 1] !== '\\' && !/^\s*#/.test(line.slice(at));
    return canBreak && random.next() < 0.5 ? line.slice(0, at) + pick(BREAKS) + line.slice(at) : line;
  };
  const stage = (): string[] => ['ENV A=0', ...Array.from({ length: 4 }, instruction).map(broken)];
  // Builders differ on whether a stage inherits the arguments of its base.
  const second = pick([[], ['FROM scratch', ...stage()], ['FROM base', 'ARG G=10', ...stage()]]);
  return `${['ARG G=11', 'FROM scratch AS Base', ...stage(), ...second].join('\n')}\n`;
}

describe.skipIf(skipLoudly('Dockerfiles against docker build'))('a Dockerfile', () => {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startTestEngine();
  });
  afterAll(() => server?.stop());

  it('gives the command, environment and directory of the image that the engine builds', async () => {
    const engine = engineAt(server.host);
    for (let seed = 0; seed < FILES; seed++) {
      const [text, name] = [generate(seed), `hearsay-test-dockerfile-${process.pid}`];
      const entries = [{ type: 'file', path: 'docker/Dockerfile', mode: 0o644, bytes: Buffer.from(text) } as const];
      await awaitProgress(await build(engine, { entries, hash: '' }, { t: name, labels: {} }));
      const { Config: config } = await engine.getImage(name).inspect();
      await engine.getImage(name).remove();
      const { entrypoint, args, state } = containerOfDockerfile(text, NO_FILES);
      const words = (list: string | string[] | undefined) =>
        [list ?? []].flat().map((word) => word.replace('/bin/sh', 'sh'));
      const variables = [...state.variables].filter(([key]) => key !== '@').map((entry) => entry.join('='));
      // The classic builder leaves its own comment as the command of an image that has none.
      const command = words(config.Cmd).some((word) => word.includes('#(nop)')) ? [] : words(config.Cmd);
      expect([entrypoint, args, variables.sort(), state.directory || '/'], text).toEqual([
        words(config.Entrypoint),
        command,
        config.Env.filter((entry) => !entry.startsWith('PATH=')).sort(),
        config.WorkingDir || '/',
      ]);
    }
  });
});
