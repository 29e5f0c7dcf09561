import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { quoteOutput } from '../../util/mask.ts';
import { addSecretsOfCommand, addSecretsOfDocument } from './secret-files.ts';

const forget = (): void => void Reflect.deleteProperty(globalThis, 'hearsaySecrets');
afterEach(forget);

const isKnown = (secret: string): boolean => /^got \[masked:[\w-]+\]$/.test(quoteOutput(`got ${secret}`));

function directoryWith(files: Record<string, string>): string {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-secrets-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return directory;
}

test.each([
  ['.env', 'PORT=80\nexport API_TOKEN="%" # rotated\n'],
  ['prod.env', 'DATABASE_URL=postgres://app:%@db/app'],
  ['config.json', '{"db":{"password":"%"}}'],
  ['config.yaml', 'db:\n  password: >-\n    %\n'],
  ['config.yaml', 'db: {{ broken\n  secret_key: %\n'],
  ['app.toml', '[db]\npassword = "%"\n'],
  ['app.properties', 'spring.datasource.password=%'],
  ['redis.conf', 'port 6379\nrequirepass %\n'],
  ['settings.xml', '<db user="app" password="%"/>'],
  ['secrets/db', '%\n'],
  ['.erlang.cookie', '%'],
])('a secret is learnt from %s, however it was saved', (name, template) => {
  for (const secret of ['letmein', 'Hn3-cd8!sQ']) {
    const text = template.replace('%', secret);
    for (const saved of [text, `\ufeff${text.replaceAll('\n', '\r\n')}`, Buffer.from(`\ufeff${text}`)]) {
      forget();
      addSecretsOfDocument(name, saved);
      expect(isKnown(secret), JSON.stringify(saved)).toBe(true);
    }
  }
});

test('a generated value is a secret under any name in a private file, unless it is an id', () => {
  const [value, hook, id] = ['q3ZkT0v9Lm2Xr8dYwA7c', 'Xr8dYwA7cq3ZkT0v9Lm2', '07c37dfeb235213a872192d90877d0cd'];
  const text = `UPSTREAM=${value}\nALERTS=https://chat.example/hooks/${hook}\nNODE_ID=${id}\n`;
  addSecretsOfDocument('app.ini', text);
  expect([value, hook, id].map(isKnown)).toEqual([false, false, false]);
  addSecretsOfDocument('app.ini', text, { isPrivate: true });
  expect([value, hook, id].map(isKnown)).toEqual([true, true, false]);
});

test('the other values of a configuration stay readable', () => {
  addSecretsOfDocument(
    'server.yaml',
    `keystore_password: cassandra\ninitial_token: -9223372036854775808\nkey_cache_size: 100MiB\nlogging: { auth: WARN }
tolerations: [{ key: node-role/worker-1 }]\npassword: \${DB_PASSWORD}\ncredentials: { user: app-1, host: db-1.local }`,
  );
  addSecretsOfDocument('server.mjs', "const options = {\n  token: settings.token1,\n  secret: 'is missing',\n};");
  const line = `WARN org.apache.cassandra.Gossiper cassandra@n1 -9223372036854775808 100MiB node-role/worker-1
\${DB_PASSWORD} app-1 db-1.local settings.token1 is missing`;
  expect(quoteOutput(line)).toBe(line);
  expect(isKnown('cassandra')).toBe(true);
});

test('reads the files that a command names, and those that they name', () => {
  const directory = directoryWith({
    'with space/app.yaml': 'password: first-1\ntls:\n  passphrase_file: ../phrase.txt\n',
    'phrase.txt': 'second-2\n',
    plain: 'third-3\n',
    'conf.d/db.json': '{"password":"fourth-4"}',
    'build.env': 'NPM_TOKEN=fifth-5',
    'hosts.txt': 'host-6\n',
  });
  const at = (name: string): string => join(directory, name);
  addSecretsOfCommand([at('with space/app.yaml'), `TOKEN_FILE=${at('plain')}`, '--config-dir', at('conf.d')]);
  addSecretsOfCommand([`--hosts=${at('hosts.txt')}`, at('missing'), '/dev/stdin']);
  addSecretsOfCommand(['. ./build.env && make'], directory);
  const values = ['first-1', 'second-2', 'third-3', 'fourth-4', 'fifth-5', 'host-6'];
  expect(values.filter((value) => !isKnown(value))).toEqual(['host-6']);
});
