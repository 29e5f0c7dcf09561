import { afterEach, expect, test } from 'vitest';
import { escapeText } from '../reports/html.ts';
import { excerpt } from './errors.ts';
import { addSecretArguments, addSecrets, keepReadable, mask, quoteOutput } from './mask.ts';
import { split } from './rng.ts';

const forget = (): void => void Reflect.deleteProperty(globalThis, 'hearsaySecrets');
afterEach(forget);

test.each([
  ['GOSSIP_KEY PGPASSWORD MYSQL_PWD authToken SECRET_KEY_BASE RELEASE_COOKIE REDISCLI_AUTH requirepass', true],
  ['PWD OLDPWD SSH_AUTH_SOCK GIT_AUTHOR_EMAIL TOKEN_FILE CACHE_KEY keyspace GIT_CONFIG_KEY_0 MONKEY', false],
])('the values of %s are masked: %s', (names, isSecret) => {
  for (const [at, name] of names.split(' ').entries()) {
    addSecrets({ [name]: `Value${at}x` });
    expect(mask(`Value${at}x`), name).toBe(isSecret ? `[masked:${name}]` : `Value${at}x`);
  }
});

test('secrets are found within shell commands and connection strings', () => {
  addSecretArguments([
    '-c',
    'cd a && exec server --requirepass "First7 Secret" --token "$TOKEN"; b --key Second7Secret',
  ]);
  addSecrets({ DSN: 'root:Third7Secret@tcp(db:3306)/x', URL: 'postgres://u:Fourth/7Secret@db/x' });
  addSecrets({ TS_AUTHKEY: 'Fifth7Secret', TLS_KEY: 'certs/server.key', REGISTRY: 'http://host:4873/npm/@scope' });
  expect(mask('First7 Secret Second7Secret Third7Secret Fourth/7Secret Fifth7Secret')).not.toContain('Secret');
  const harmless = '$TOKEN certs/server.key 4873/npm/';
  expect(quoteOutput(harmless)).toBe(harmless);
});

test('a secret of any characters is masked in every escaping, and JSON stays valid', () => {
  const random = split('1', 'secrets');
  const alphabet = [...` !"#$%&'()*+,-./:;<=>?@[\\]^_\`{|}~aZ9é😀`];
  for (let trial = 0; trial < 300; trial++) {
    forget();
    const some = (): string => random.sample(alphabet, random.int(4)).join('');
    const secret = `${some()}Qq1${some()}Ww2${some()}`;
    addSecrets({ TOKEN: secret });
    const json = JSON.stringify({ a: secret, b: `\\${secret}"`, c: JSON.stringify(secret) });
    expect(Object.keys(JSON.parse(mask(json))), secret).toEqual(['a', 'b', 'c']);
    for (const text of [
      secret,
      json,
      escapeText(secret),
      encodeURIComponent(secret),
      secret.replaceAll("'", `'\\''`),
      escapeText(secret.replaceAll("'", `'\\''`)),
    ]) {
      expect(mask(text), secret).not.toMatch(/Qq1|Ww2/);
      expect(mask(mask(text))).toBe(mask(text));
    }
  }
});

test.each([
  ['redis://:a@db and amqp://u:p@ss@mq/', 'redis://:[masked]@db and amqp://u:[masked]@mq/'],
  ['https://token@git/a https://u:p@git/a', 'https://[masked]@git/a https://u:[masked]@git/a'],
  ['pekko://app@a:2552,pekko://app@b:2552 http://a:80/@b', 'pekko://app@a:2552,pekko://app@b:2552 http://a:80/@b'],
])('masks only the passwords of %s', (text, masked) => {
  expect([mask(text), mask(masked)]).toEqual([masked, masked]);
});

test('an ordinary word is masked only in a quote, and as a whole word', () => {
  addSecrets({ PASSWORD: 'valid', TOKEN: 'ok' });
  expect(mask('{"verdict":"valid"}')).toBe('{"verdict":"valid"}');
  expect(quoteOutput('ok, invalid login valid')).toBe('ok, invalid login [masked:PASSWORD]');
});

test("a member's name stays, even if it is later passed as a key", () => {
  keepReadable('["Member-1"]');
  addSecretArguments(['--key', 'Member-1']);
  expect(mask('{"member":"Member-1"}')).toBe('{"member":"Member-1"}');
});

test('finds the secrets within documents, lists, options and arguments', () => {
  addSecrets({
    TLS_KEY: '-----BEGIN KEY-----\nLine1Line1Line1\n-----END KEY-----',
    GOSSIP_KEYS: '["Key1Key1Key1Key1","Key2Key2Key2Key2"]',
    JAVA_OPTS: '-Xmx1g -Ddb.password=Option1',
    DSN: 'mysql://u:Url%2F12@db?token=Query1',
  });
  addSecretArguments(['--requirepass', 'Argument1', '--name', 'Member1']);
  const masked = mask('Line1Line1Line1 Key2Key2Key2Key2 Option1 Url/12 Query1 Argument1 Member1');
  expect(masked).toMatch(/^(\[masked:[\w-]+\] ){6}Member1$/);
});

test('recognizes a secret that is cut short, decoded, or part of a Basic header', () => {
  const secret = 'Abc123'.repeat(5);
  addSecrets({ TOKEN: secret });
  expect(excerpt(`${'x'.repeat(70)} ${secret}`)).not.toContain('Abc');
  expect(quoteOutput(`${secret.slice(0, 20)}...`)).toBe('[masked:TOKEN]...');
  addSecrets({ CREDENTIALS_BASE64: btoa('{"client":"Hn3-cd8!sQ"}') });
  expect(quoteOutput('Hn3-cd8!sQ')).toBe('[masked:CREDENTIALS_BASE64]');
  for (const user of ['a', 'ab', 'abc']) expect(quoteOutput(btoa(`${user}:${secret}`))).toContain('[masked:TOKEN]');
});

test.each([
  ['DB_CREDENTIALS', 'admin\n%'],
  ['DB_CREDENTIALS', '\ufeffadmin\r\n%\r\n'],
  ['BASIC_AUTH', 'admin:%'],
  ['APP_SECRETS', '{"user":"admin","password":"%"}'],
  ['APP_SECRETS', '\ufeff{\r\n "db": { "old": ["%"] }\r\n}'],
  ['APP_SECRETS', 'DB_HOST=db-1.local\nexport DB="%"\n'],
  ['APP_SECRETS', "{'user': 'admin', 'db': '%'}"],
  ['APP_CONFIG', '{"db":"{\\"password\\":\\"%\\"}"}'],
  ['APP_CONFIG', 'db:\r\n  password: % # rotated\r\n'],
  ['APP_CONFIG', '[db]\npassword = "%"'],
  ['MAVEN_SETTINGS', '<server><password>%</password></server>'],
])('a short password is found in %s=%j', (name, template) => {
  for (const password of ['Hn3-cd8!sQ', 'letmein', '4711']) {
    forget();
    addSecrets({ [name]: template.replace('%', password) });
    expect(quoteOutput(`denied: ${password}`)).toMatch(/^denied: \[masked:[\w-]+\]$/);
  }
});

test('what stands beside a password stays readable, and a parameter stays in settings', () => {
  addSecrets({
    DB_SECRET: '{"host":"db-1.local","port":5432,"region":"us-east-1","tls":true,"app_user":"Hn3-cd8!sQ"}',
    ENV_SECRET: 'DB_HOST=db-2.local\n----\n',
    APP_CONFIG: '{"cluster":"Shop-eu1"}',
    TOKEN_BUCKET: '10,100',
    TOKEN_REFRESH: '5000ms',
    PASSWORD_HASH: 'sha256',
  });
  const harmless = 'db-1.local:5432 db-2.local us-east-1 true ---- Shop-eu1';
  expect(quoteOutput(`${harmless} Hn3-cd8!sQ`)).toBe(`${harmless} [masked:DB_SECRET]`);
  expect(mask('10,100 5000ms sha256')).toBe('10,100 5000ms sha256');
});
