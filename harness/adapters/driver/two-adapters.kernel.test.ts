/** Upgrades a member to a checkout whose adapter has another command, port, setting and stop signal, and back. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { writeFiles } from '../../app/subjects/project.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { Scratch } from '../../host/scratch.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const skipReason = await whySystemCannotRun('node', 'install Node.js');

const releaseOf = (version: number, signal: string, log: string) => ({
  'server.cjs': `const fs = require('node:fs');
    fs.appendFileSync('starts', '${version}');
    require('node:http').createServer((_, response) => response.end()).listen(800${version});
    process.on('${signal}', () => {
      fs.appendFileSync('${log}', fs.readFileSync('starts') + ' ' + process.env.GIVEN_${version} + '\\n');
      process.exit();
    });`,
  'adapter.mjs': `export default {
    name: 'app', program: 'node', stopSignal: '${signal}',
    settings: { limit${version}: { default: ${version}, unit: 'ms', doc: 'a limit' } },
    prepareCluster: () => ({ id: ${version}, field${version}: true }),
    ${version === 2 ? `dependsOn: { db: { program: 'node', port: 7000, command: () => ({ args: ['-e', 'net.createServer().listen(7000)'] }) } },` : ''}
    command: ({ settings, prepared }) => ({
      args: [new URL('server.cjs', import.meta.url).pathname],
      environment: { GIVEN_${version}: [Object.keys(settings), prepared.id, prepared.field${version}].join(' ') },
    }),
    connect: ({ address }) => ({
      view: () => fetch('http://' + address + ':800${version}').then(() => ({ n1: 'alive', n2: 'alive' })),
      close() {},
    }),
  };`,
});

it.skipIf(skipReason !== undefined)('each process has its own adapter, and keeps the directory', async () => {
  const [scratch, runs] = [new Scratch(), await SystemTestRunner.create()];
  onTestFinished(() => runs.end().finally(() => scratch.remove()));
  const at = (path: string): string => join(scratch.path, path);
  writeFiles(at('old'), releaseOf(1, 'SIGTERM', at('stops')));
  writeFiles(at('new'), releaseOf(2, 'SIGINT', at('stops')));
  const { verdictOf } = await runs.run(
    ...['--system', at('old/adapter.mjs'), '--upgrade-to', at('new/adapter.mjs')],
    ...['--members', '2', '--time', '8s', '--rollout', 'n2,same-address,rollback,extend'],
  );
  expect(readFileSync(at('stops'), 'utf8')).toBe('1 limit1 1 true\n12 limit2 1 true\n');
  expect(['fault-effect', 'readiness', 'no-crash'].map(verdictOf)).toEqual(['valid', 'valid', 'valid']);
});
