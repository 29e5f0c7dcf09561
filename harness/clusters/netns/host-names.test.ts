import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { HostNames, withoutNames } from './host-names.ts';

it("keeps the host's entries, except those for the names of members", () => {
  const hosts = '127.0.0.1\tlocalhost db # local\n\n192.0.2.1 N1\n192.0.2.2 n10\n';
  expect(withoutNames(hosts, ['n1', 'db'])).toBe('127.0.0.1 localhost\n192.0.2.2 n10\n');
});

it("publishes a new address to all, and resolves a clone's name to the clone only for itself", () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-names-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const addresses: Record<string, string> = { n1: '198.18.1.1', n2: '198.18.1.2' };
  const addressOf = (name: string): string => addresses[name] ?? '';
  const names = new HostNames({ directory, names: ['n1', 'n2'], addressOf, resolvConf: '' });
  const prefixes = [names.driverPrefix(), names.prefixOf('clone', { name: 'n1', address: '198.18.1.3' })];
  addresses.n2 = '198.19.1.2';
  names.prefixOf('n2');
  const listed = prefixes.map((prefix) => readFileSync(`${prefix.at(-2)}/hosts`, 'utf8').match(/\S+(?= +n[12]$)/gm));
  expect(listed).toEqual([
    ['198.18.1.1', '198.19.1.2'],
    ['198.18.1.3', '198.19.1.2'],
  ]);
});
