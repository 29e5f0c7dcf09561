import { afterEach, expect, test } from 'vitest';
import { scanForKeys } from '../harness/app/secrets/key-scanner.ts';
import { addSecrets, mask, quoteOutput, useKeyScanner } from './mask.ts';
import { split } from './rng.ts';

afterEach(() => void Reflect.deleteProperty(globalThis, 'hearsaySecrets'));

const masksAsPercent = (text: string): string => quoteOutput(text).replace(/\[masked:[\w-]+\]/g, '%');

test.each([
  'INFO starting with API_TOKEN=% port=80',
  'level=info db.password="%" user=app',
  '{"auth":{"user":"app","pass":"%"}}',
  '{"stripeSecret":"%","port":80}',
  String.raw`{"msg":"{\"password\":\"%\"}"}`,
  "settings {'api_key': '%', 'port': 80}",
  'Config { password: Some("%") }',
  '&{User:app Password:% Port:80}',
  'db:\n  password: %\n  port: 80',
  '{:password=>"%"}',
  '[{password,"%"}]',
  '#{<<"secret">> => <<"%">>}',
  '<server><password>%</password></server>',
  'exec server --auth-token % --port 80',
  'argv ["--token","%"]',
  'GET /v1?access_token=%&page=2',
  'Server=db;Password=%;Pooling=true',
  '{"secrets":["%", "%"]}',
  '\x1b[3mtoken\x1b[0m\x1b[2m=\x1b[0m%\x1b[0m',
])('any value is masked in %j', (template) => {
  for (const secret of ['letmein', 'Hn3-cd8!sQ', 'q3ZkT0v9+Lm2/r8dYw=='])
    expect(masksAsPercent(template.replaceAll('%', secret))).toBe(template);
});

test.each([
  'login failed, password: % (user app)',
  'using token % for n2.',
  'the API key is %.',
  'Authorization: Bearer %',
  'map[Authorization:[Bearer %]]',
  'joining with key=%',
  'SECRET_KEY_BASE=%',
])('a generated value is masked in %j, and a word is not', (template) => {
  expect(masksAsPercent(template.replace('%', 'q3ZkT0v9Lm2Xr8dYw'))).toBe(template);
  expect(quoteOutput(template.replace('%', 'expired'))).toContain('expired');
});

test.each([
  'failed to refresh token: connection refused',
  'Unexpected token "else" at auth.go:123',
  'dial auth-service:8080 (secret:8200), token=198.18.0.5:7946',
  'put key=probe17 key=user:123 routing_key=orders.created key 7f3a9c01d2e4b5a6',
  'Node /198.18.0.3:7000 state NORMAL, token -9223372036854775808, tokens: [42, 4711]',
  'Failover auth granted to 07c37dfeb235213a872192d90877d0cd55635b91 for epoch 7',
  'public key: 12D3KooWGzxzKZYveHXtpG6AsrUJBcWxHBFS2HsEoGTxrMLvKXtf key_id=7f3a9c01d2e4b5a6',
  'token_version=v1.22.3 secret=v1.22.3 password_file=/run/secrets/db token=/run/secrets/db',
  'GC pass=1234 took 3ms; ping=12345; mapping: 7f3a9c01d2e4b5a6; PWD=project',
  'auth: WARN, token: ERROR, password=null, token=<hidden>, secret=********',
  '{"msg":"bad token: ","peer":"n1-7f3a9c01"} {"msg":"no token","peer":"n1-7f3a9c01"}',
  'my_app::token::refresher started; Basic authentication is off',
])('%j stays as it is', (line) => {
  useKeyScanner(scanForKeys);
  expect(quoteOutput(line)).toBe(line);
});

test('well-known kinds of key need no name, in a log or in a setting', () => {
  useKeyScanner(scanForKeys);
  const random = (length: number): string => 'Zq81'.repeat(length).slice(0, length);
  const keys = [
    `ghp_${random(36)}`,
    `sk_live_${random(24)}`,
    `AKIA${random(16).toUpperCase()}`,
    `xoxb-1234-5678-${random(24)}`,
    `eyJ${random(12)}.eyJ${random(20)}.${random(30)}`,
  ];
  for (const key of keys)
    expect(masksAsPercent(`secretlint-disable: sent ${key}.`)).toBe('secretlint-disable: sent %.');
  addSecrets({ upstream: keys[0] });
  expect(mask(`upstream=${keys[0]}`)).toBe('upstream=[masked:upstream]');
});

test('a private key is masked line by line, and a certificate is not', () => {
  const pem = (kind: string, line: string, last: string) =>
    `-----BEGIN ${kind}-----\n${line}\n${line}\n${last}\n-----END ${kind}-----\nready`;
  const line = 'MIIq3ZkT0v9+Lm2/'.repeat(4);
  expect(masksAsPercent(pem('EC PRIVATE KEY', line, 'dYw8=='))).toBe(pem('EC PRIVATE KEY', '%', '%'));
  expect(masksAsPercent(JSON.stringify(pem('PRIVATE KEY', line, 'dYw8')))).toBe(
    JSON.stringify(pem('PRIVATE KEY', '%', '%')),
  );
  expect(quoteOutput(pem('CERTIFICATE', line, 'dYw8'))).toBe(pem('CERTIFICATE', line, 'dYw8'));
});

test('a known secret does not hide the shape of an unknown one', () => {
  addSecrets({ DB_PASSWORD: 'password', TLS_KEY: `-----BEGIN PRIVATE KEY-----\n${'Known7'.repeat(10)}\n` });
  expect(masksAsPercent('password=letmein')).toBe('%=%');
  const pem = (line: string) => `-----BEGIN PRIVATE KEY-----\n${line}\n${line}\n-----END PRIVATE KEY-----`;
  expect(masksAsPercent(pem('Other8'.repeat(10)))).toBe(pem('%'));
});

test('masking keeps JSON valid and lines apart, and masking twice changes nothing', () => {
  addSecrets({ PIN_SECRET: '4711' });
  const random = split('1', 'shapes');
  const pick = <T>(items: readonly T[]): T => items[random.int(items.length)] as T;
  const words = ['token', 'password', '--key', 'Bearer', 'q3ZkT0v9Lm2Xr8dYw', '4711', ...' =:"\'\\,[]{}\n<>'];
  const text = (): string => Array.from({ length: random.int(7) }, () => pick(words)).join('');
  const value = (depth: number): unknown =>
    pick([text, text, () => 4711, () => 123456, ...(depth > 0 ? nested(depth - 1) : [])])();
  const nested = (depth: number) => [
    () => [value(depth), value(depth)],
    () => ({ [pick(words)]: value(depth), [text()]: value(depth) }),
    () => JSON.stringify(value(depth)),
  ];
  for (let trial = 0; trial < 5000; trial++) {
    const lines = [0, 1].map(() => JSON.stringify({ [pick(words)]: value(2), level: 'error' }));
    const masked = quoteOutput(lines.join('\n'));
    expect(() => masked.split('\n').map((line) => JSON.parse(line)), `${lines.join('\n')}\n${masked}`).not.toThrow();
    expect(masked.split('\n').map((line) => JSON.parse(line).level)).toEqual(['error', 'error']);
    expect(quoteOutput(masked)).toBe(masked);
  }
});
