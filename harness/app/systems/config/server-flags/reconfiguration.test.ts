/** What a client changes after the start is not applied, so it must be named. */
import { expect, it } from 'vitest';
import { manifestOf, readConfigOf } from './read-config.testkit.ts';

const START = 'redis-server --hz 20';
const CHANGE = 'redis-cli -a hunter2 config set masterauth hunter2';
const JOB = `{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {template: {spec: {containers: [{name: c, command: [sh, -c, ${CHANGE}]}]}}}}`;

it.each([
  ['a later command', `${START} &\n${CHANGE}`],
  ['a pipe', `${START} &\necho "CONFIG  SET hz 1" | redis-cli`],
  ['a here-document', `${START} &\nredis-cli <<END\nCONFIG SET hz 1\nEND\n`],
  ['docker exec', `docker run -d --name r redis ${START}\ndocker exec r ${CHANGE}`],
  ['another script', `${START} &\n./tune.sh`],
  ['another service', `services: {a: {image: redis, command: ${START}}, b: {image: redis, command: ${CHANGE}}}`],
  ['a Job', `${manifestOf({ command: START.split(' ') })}---\n${JOB}`],
])('names CONFIG SET in %s, without its arguments', (_, main) => {
  const config = readConfigOf('redis', { main, 'tune.sh': CHANGE });
  expect([config.lines, Object.keys(config.left ?? {})]).toEqual([['hz 20'], ['config set']]);
  expect(JSON.stringify(config)).not.toContain('hunter2');
});

it.each([
  ['redis', `${START} &\nredis-cli ACL SETUSER app on`, 'acl setuser'],
  ['consul', 'consul agent -server &\nconsul operator autopilot set-config -min-quorum=3', 'autopilot set-config'],
  ['serf', 'serf agent -profile=wan &\nserf tags -set role=web', 'serf tags'],
] as const)('names what changes a running %s', (system, main, command) => {
  expect(readConfigOf(system, { main }).left).toHaveProperty([command]);
});

it.each([`# ${CHANGE}`, 'redis-cli config get hz', 'npm config set fund false', 'kubectl config set-context x'])(
  'names nothing for %j',
  (line) => {
    expect(readConfigOf('redis', { main: `${START} &\n${line}` }).left).toEqual({});
  },
);
