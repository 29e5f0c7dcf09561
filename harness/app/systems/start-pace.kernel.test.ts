import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { hearsay } from '../../test/adoption/adoption.testkit.ts';
import { watchHostLoad } from '../../test/e2e/host-load.testkit.ts';
import { enterProject } from '../subjects/project.testkit.ts';

const RELAY = fileURLToPath(new URL('../../test/load/adapter.mjs', import.meta.url));

/** A member that starts while another one does runs the shell command `onOverlap`. */
const adapterOf = (onOverlap: string): string => `import relay from ${JSON.stringify(RELAY)};
const script = 'echo started; flock -n "$0" sleep 0.5 || { ${onOverlap}; }; exec node "$1"';
const lock = new URL('lock', import.meta.url).pathname;
export default {
  ...relay,
  program: 'sh',
  command(member) {
    const { args, environment } = relay.command(member);
    return { args: ['-c', script, lock, ...args], environment };
  },
};`;

describe.skipIf(await whySystemCannotRun('node', 'install Node.js'))('ten members', () => {
  test.for([
    ['start in waves', 'echo overlap', false],
    ['start one by one if a wave fails, and keep only the logs of that start', 'echo overlap; exit 1', true],
  ] as const)('%s', async ([, onOverlap, fails], context) => {
    const skipIfOverloaded = watchHostLoad(context);
    enterProject({ 'adapter.mjs': adapterOf(onOverlap) });
    const flags = '--system ./adapter.mjs --members 10 --time 2s --workload membership --out out';
    const { code, output } = await hearsay('nemesis', ...flags.split(' '));
    skipIfOverloaded(code === 2);
    expect([code, output.includes('now start one by one')], output).toEqual([0, fails]);
    const logs = Array.from({ length: 10 }, (_, at) => readFileSync(`out/members/n${at + 1}.log`, 'utf8')).join();
    expect([logs.match(/started/g)?.length, logs.includes('overlap')]).toEqual([10, !fails]);
  });
});
