import { createPrivateKey, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Member, NewCluster } from '../../domain/model/system.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { planFromOptions } from '../app/options/plan-from-options.ts';
import { checkSupport } from '../app/support/check-support.ts';
import { createOpenSystem } from '../app/systems/open-system.ts';
import { managedSystem } from '../app/systems/real-system.ts';
import { readFaults } from '../library/read-options.ts';
import { completeAdapter } from './custom-adapter.ts';
import { SystemMembers } from './driver/system-members.ts';
import { prepareClusters } from './prepare-cluster.ts';

const command = () => ({ args: [] });
const db = { program: 'node', command, port: 1 };

function setUp(fields: object, options: object = {}) {
  const connect = () => ({ view() {}, close() {} });
  const system = completeAdapter({ name: 'x', program: 'node', usualMembers: 3, command, connect, ...fields }, 'x.mjs');
  const subject = managedSystem(system, 'x.mjs', []);
  return { system, subject, plan: planFromOptions(subject, { seed: '1', time: 30_000, ...options }) };
}

it('prepares each cluster once, for its commands and clients, and writes initial files once a life', async () => {
  const calls: NewCluster[] = [];
  const { system, plan } = setUp(
    {
      prepareCluster: (cluster: NewCluster) => calls.push(cluster),
      command: ({ prepared }: Member) => ({ args: [prepared], initialFiles: { once: '' }, files: { always: '' } }),
    },
    { faults: readFaults({ foreignMember: true }) },
  );
  const addresses = { addressOf: () => ({ host: '198.18.1.1', port: 0 }) };
  const members = new SystemMembers(plan, system, addresses, undefined, await prepareClusters(system, plan));
  const start = (member: string, restore: boolean) => {
    const { command, registration } = members.launch({ member, life: 1, boot: 1, restore });
    return [...command.args, registration().member?.prepared, ...Object.keys(command.files ?? {})];
  };
  expect(start('n1', false)).toEqual([1, 1, 'once', 'always']);
  expect(start('n2', true)).toEqual([1, 1, 'always']);
  expect(start('foreign-1', false)).toEqual([2, 2, 'once', 'always']);
  expect(calls.map(({ members, isForeign }) => [members.length, isForeign])).toEqual([
    [3, undefined],
    [1, true],
  ]);
  expect(calls.filter(({ directory }) => existsSync(directory))).toEqual([]);
});

it.each([
  ['an error', () => Promise.reject(new Error('no entropy')), 'no entropy'],
  ['bytes', () => ({ keys: [Buffer.from('a')] }), 'prepared.keys.0'],
  ['a map', () => ({ ids: new Map() }), 'prepared.ids'],
  ['a function', () => ({ sign() {} }), 'prepared.sign'],
  ['a path that is removed', ({ directory }: NewCluster) => `${directory}/ca.pem`, 'content'],
])('refuses %s from prepareCluster', async (_, prepareCluster, named) => {
  const { system, plan } = setUp({ prepareCluster });
  await expect(prepareClusters(system, plan)).rejects.toMatchObject({
    name: 'UserError',
    message: expect.stringContaining(named),
  });
});

it.each([
  [{ prepareCluster: {} }, 'prepareCluster'],
  [{ dependsOn: ['redis'] }, 'dependsOn'],
  [{ dependsOn: { 'textbook/db': db } }, 'textbook/db'],
  [{ dependsOn: { db: { ...db, port: '1' } } }, 'port'],
  [{ dependsOn: { db: { ...db, program: '' } } }, 'program'],
  [{ preparation: { dependsOn: { db: { ...db, setup: command } } } }, 'setUp'],
])('refuses the adapter with %j', (fields, named) => void userErrorMessage(() => setUp(fields), named));

it.each([
  [{ n2: db }, 'n2'],
  [{ db: { ...db, program: 'no-such-database' } }, 'no-such-database'],
])('refuses the dependencies %j before the backend opens', async (dependsOn, named) => {
  const { system, plan } = setUp({ dependsOn });
  const open = createOpenSystem(system, 'x.mjs', () => expect.unreachable());
  await expect(open({ plan, directory: undefined, events: {} as never })).rejects.toThrow(named);
});

it.each([
  ['sim', { go: '.', prepareCluster: command }, 'prepareCluster'],
  ['sim', { go: '.', dependsOn: { db } }, 'dependsOn'],
  ['kubernetes', { dependsOn: { db } }, 'dependsOn'],
] as const)('refuses --cluster %s for %j', (cluster, fields, named) => {
  const { subject, plan } = setUp(fields);
  userErrorMessage(() => checkSupport(plan, subject, { backend: { cluster } }), named, 'netns');
});

it('identifies a build by its files, whatever keys its clusters get', () => {
  const { subject, plan } = setUp({
    prepareCluster: () => ({ ids: [randomUUID()] }),
    dependsOn: { db: { ...db, command: () => ({ args: [import.meta.dirname] }) } },
    command: ({ prepared, dependencies }: Member) => ({
      args: [import.meta.filename, `${prepared.ids.map(String).join()}@${dependencies?.db}`],
      initialFiles: { genesis: JSON.stringify(prepared) },
    }),
  });
  const inputs = subject.identity.inputs(plan);
  for (const path of [import.meta.filename, import.meta.dirname])
    expect(inputs).toContainEqual({ type: 'path', kind: 'file', path });
  expect(subject.identity.inputs(plan)).toEqual(inputs);
});

it('finds that a client has no view, even if only a real key can create it', () => {
  const connect = ({ prepared }: Member) => ({ key: createPrivateKey(prepared.key), deliveries() {}, close() {} });
  expect(setUp({ workloads: ['broadcast'], prepareCluster: command, connect }).system.role).toBe('dissemination');
});
