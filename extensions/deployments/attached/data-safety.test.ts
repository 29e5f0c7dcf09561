import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { consul } from '../../systems/adapters/consul/consul.ts';
import { redis } from '../../systems/adapters/redis/redis.ts';
import { serf } from '../../systems/adapters/serf/serf.ts';
import {
  checkDataLoss,
  checkExpectedState,
  dataLossCaveats,
  isVolatile,
  type Storage,
  storageOf,
} from './data-safety.ts';
import type { Mount } from './platform.ts';

const ROOT: Mount = { path: '/', kind: 'the root', survives: 'nothing' };
const claim = (path: string): Mount => ({ path, kind: 'a claim', survives: 'replacement' });
const emptyDir = (path: string): Mount => ({ path, kind: 'an emptyDir', survives: 'restart' });
const hostPath = (path: string): Mount => ({ path, kind: 'a hostPath', survives: 'restart', isOnHost: true });

const MEMBERS = ['a', 'b', 'c'];
const fault = (type: string, targets: readonly string[], overrides: object = {}) => ({
  type,
  id: type,
  atMs: 0,
  untilMs: 10,
  restart: 'with-state',
  targets,
  ...overrides,
});
const forAllMembers = (storage: Storage) => new Map(MEMBERS.map((name) => [name, storage]));

function isRefused(system: AnySystem, storage: Storage, faults: readonly object[], settings = {}): boolean {
  const channels = [{ protocol: system.name, settings: { replicas: 1, servers: 3, ...settings } }];
  try {
    checkDataLoss({ faults, channels } as unknown as Plan, system, forAllMembers(storage));
    return false;
  } catch (error) {
    expect(error).toMatchObject({ exitCode: 64, message: expect.stringContaining('--allow-data-loss') });
    return true;
  }
}

describe.each<
  readonly [string, readonly Mount[], string | undefined, { volatile: boolean; kill: boolean; replace: boolean }]
>([
  ['on a claim', [claim('/data')], '/data/redis', { volatile: false, kill: false, replace: false }],
  [
    'on an emptyDir, beside a claim for logs',
    [emptyDir('/data'), claim('/logs')],
    '/data',
    { volatile: true, kill: false, replace: true },
  ],
  [
    'on an emptyDir inside a claim',
    [claim('/var'), emptyDir('/var/data')],
    '/var/data/',
    { volatile: true, kill: false, replace: true },
  ],
  [
    'beside a claim whose path is a prefix of its name',
    [claim('/data')],
    '/database',
    { volatile: true, kill: true, replace: true },
  ],
  ['above a claim', [emptyDir('/data'), claim('/data/raft')], '/data', { volatile: false, kill: false, replace: true }],
  ['on a hostPath', [hostPath('/data')], '/data', { volatile: false, kill: false, replace: true }],
  ['unknown, with a claim', [claim('/data')], undefined, { volatile: false, kill: true, replace: true }],
  ['relative', [claim('/data')], 'data', { volatile: false, kill: true, replace: true }],
])('a data directory %s', (_, mounts, directory, expected) => {
  test('determines whether all members may be killed or replaced simultaneously', () => {
    const storage = storageOf([ROOT, ...mounts], directory);
    const refuses = (type: string): boolean => isRefused(consul, storage, [fault(type, MEMBERS)]);
    expect({ volatile: isVolatile(storage), kill: refuses('kill'), replace: refuses('replace') }).toEqual(expected);
  });
});

const volatile = storageOf([ROOT, emptyDir('/data')], '/data');

test('one member at a time may lose its files if the data is replicated', () => {
  const [a, b] = [fault('replace', ['a']), fault('replace', ['b'], { atMs: 5, untilMs: 15 })];
  expect(isRefused(redis, volatile, [a])).toBe(false);
  expect(isRefused(redis, volatile, [fault('replace', MEMBERS, { role: 'master', howMany: 'one' })])).toBe(false);
  expect(isRefused(redis, volatile, [a, { ...b, atMs: 10 }])).toBe(false);
  expect(isRefused(redis, volatile, [a, b])).toBe(true);
  expect(isRefused(redis, volatile, [a], { replicas: 0 })).toBe(true);
  expect(isRefused(consul, volatile, [a], { servers: 1 })).toBe(true);
});

test('steps may not take the files of two members, since their times are not fixed', () => {
  const faults = [fault('replace', ['a']), fault('replace', ['b'], { atMs: 100, untilMs: 110 })];
  const check = (steps?: []) => () =>
    checkDataLoss({ faults, channels: [], steps } as unknown as Plan, redis, forAllMembers(volatile));
  expect(check()).not.toThrow();
  expect(check([])).toThrow('2 members in succession');
});

test('refuses to kill a member that would restart empty and not rejoin by itself', () => {
  const inContainer = storageOf([ROOT], '/data');
  expect(isRefused(redis, inContainer, [fault('kill', ['a'])])).toBe(true);
  expect(isRefused(consul, inContainer, [fault('kill', ['a'])])).toBe(false);
});

test('warns of every fault that may destroy files, even if it is allowed', () => {
  const caveats = (system: AnySystem, storage: Storage, type: string) =>
    dataLossCaveats({ faults: [fault(type, ['b'])] } as unknown as Plan, system, forAllMembers(storage));
  const inContainer = storageOf([ROOT], '/data');
  expect(caveats(consul, inContainer, 'kill')).toEqual(['the files of b may be lost: /data of b is on the root']);
  expect(caveats(consul, storageOf([hostPath('/data')], '/data'), 'replace')).toHaveLength(1);
  expect(caveats(consul, volatile, 'replace')).toHaveLength(1);
  expect(caveats(consul, volatile, 'kill')).toEqual([]);
  expect(caveats(consul, inContainer, 'pause')).toEqual([]);
  expect(caveats(serf, inContainer, 'kill')).toEqual([]);
});

test('stateless members may all be replaced, and a pause is always safe', () => {
  expect(isRefused(serf, volatile, [fault('replace', MEMBERS)])).toBe(false);
  expect(isRefused(redis, storageOf([ROOT], '/data'), [fault('pause', MEMBERS)])).toBe(false);
});

test("a plan's restart mode must match whether replaced members keep their state", () => {
  const check = (restart: string, storage: Storage) => () =>
    checkExpectedState({ faults: [fault('replace', ['a'], { restart })] } as unknown as Plan, forAllMembers(storage));
  const persistent = storageOf([ROOT, claim('/data')], '/data');
  expect(check('with-state', persistent)).not.toThrow();
  expect(check('without-state', volatile)).not.toThrow();
  expect(check('without-state', persistent)).toThrowErrorMatchingInlineSnapshot(
    `[UserError: a keeps its disk when it is replaced (given: --replace); remove it, or run without --attach]`,
  );
  expect(check('with-state', volatile)).toThrowErrorMatchingInlineSnapshot(
    `[UserError: these members lose their files when replaced, but the plan restarts them with their state (given: --replace); remove it, or run without --attach]`,
  );
});

test('a rollout may not take the files of one member after another, nor a graceful stop overlap the next', () => {
  const step = (member: string, atMs: number, fields = {}) =>
    fault('restart', [member], { atMs, untilMs: atMs + 10, graceMs: 0, newAddress: true, ...fields });
  const [volatile, persistent] = [storageOf([emptyDir('/data')], '/data'), storageOf([claim('/data')], '/data')];
  const chain = [step('c', 0), step('b', 10, { after: 'restart' })];
  expect([isRefused(redis, volatile, chain), isRefused(redis, persistent, chain)]).toEqual([true, false]);
  expect(isRefused(redis, volatile, [step('c', 0)])).toBe(false);
  expect(isRefused(redis, volatile, [step('c', 0, { graceMs: 50 }), step('b', 49)])).toBe(true);
  expect(isRefused(redis, volatile, [step('c', 0, { graceMs: 50 }), step('b', 50)])).toBe(false);
});
