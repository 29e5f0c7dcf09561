// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of the shell, systemd and Compose
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { type Files, manifestOf, readConfigOf } from './read-config.testkit.ts';

const FILES = { 'r.conf': 'hz 1\n', 'd/r.conf': 'hz 20\n' };
const read = (main: string, files: Files = {}) => readConfigOf('redis', { main, ...FILES, ...files });
const COPIES = 'FROM redis\nCOPY d/ /c/\nCMD ["/c/r.conf"]';
const service = (fields: string): string => `services: {a: {image: redis, ${fields}}}`;

it.each([
  "H=20 sh -c 'START ${H:-1}'",
  "H=1; sh -c 'START ${H:-20}'",
  "set -a; H=20; sh -c 'START ${H:-1}'",
  "H=20; export H; sh -c 'START ${H:-1}'",
  'H=20; H=1 true; (H=2); f() { H=3; }; START $H',
  'f() { START ${H:-1}$1; }; H=2; f 0',
  'H=20; f() { local H=1; }; f; START $H',
  'H=20; f() { [ -n "$H" ] && return; H=1; }; f; START $H',
  'H=20; while false; do H=1; done; START $H',
  'M=b; case $M in a) H=1;; b|c) H=20;; *) H=2;; esac; START $H',
  'H=20; if [ -e /none ]; then H=1; else START $H; fi',
  'declare -a A=(20); START "${A[@]}"',
  'E=; H=1; [ -n $E ] && [[ -z $E ]] && H=20; START $H',
  "A=x2; B=0.c; START ${A#x}${B%.c}${A:1:1}$'\\x30'",
])('agrees with Bash on %s', (script) => {
  const printed = execFileSync('bash', ['-c', script.replace('START', 'echo hz')], { encoding: 'utf8' });
  expect(read(script.replace('START', 'redis-server --hz')).lines).toEqual([printed.trim()]);
});

it.each<[string, Files?]>([
  ['cd d; timeout 5 redis-server r.conf'],
  ['ln -sf d/r.conf r.conf; redis-server r.conf'],
  [': > r.conf; echo hz 20 >> r.conf; redis-server r.conf'],
  ['> r.conf; echo hz 20 >> r.conf; redis-server r.conf'],
  ['f() { f; }; f; redis-server --hz 20'],
  ["export H=20; docker run -e H redis sh -c 'redis-server --hz $H'"],
  ["[Service]\nEnvironment='H=2\\x30'\nExecStart=redis-server --hz ${H}"],
  ['[Service]\nWorkingDirectory=/d\nExecStart=redis-server r.conf'],
  ['FROM redis\nENV H=1\nFROM redis\nARG H=2\nRUN H=3\nCMD redis-server --hz ${H:-20}'],
  ['FROM redis AS a\nENTRYPOINT ["redis-server", "--hz"]\nFROM a\nCMD ["20"]'],
  ['from redis\nworkdir /c\ncopy --chown=a --chmod=644 d/r.conf .\ncmd ["redis-server", "/c/r.conf"]'],
  ['FROM redis\nCOPY <<E /r.conf\nhz 20\nE\nCMD ["/r.conf"]'],
  ['FROM redis\nRUN <<E\necho hz 20 > /r.conf\nE\nCMD ["/r.conf"]'],
  ['FROM redis\nCMD redis-server --hz 2\\\n# a comment\n\n0'],
  ['ARG H=1\nFROM redis\nENV G=${H:-20}\nCMD redis-server --hz $G'],
  ['ARG H=20\nFROM redis\nARG H\nENV G=${H:-1}\nCMD redis-server --hz $G'],
  ['FROM redis\nCMD ["--hz", "1"]\nRUN true \\\n ; true\nCMD ["redis-server", "--hz", "20"]'],
  ['FROM redis\nRUN cat > /r.conf <<-E\n\thz 20\n\tE\nCMD ["/r.conf"]'],
  ['[Service]\nEnvironment=H=20\nEnvironmentFile=e\nExecStart=redis-server --hz $H', { e: 'export H=1' }],
  ["docker run --env-file e redis sh -c 'redis-server --hz ${H#x}'", { e: '# H=1\n  H=x20' }],
  [service("command: '--hz ${H:-1} && echo'"), { '.env': 'H: 20' }],
  [service(`command: 'sh -c "redis-server --hz $$G"', env_file: e`), { '.env': 'H=20', e: 'G=${H:-1}' }],
  [service("command: r.conf, working_dir: /c, volumes: ['./d:/c']")],
  ["docker run -de H=20 redis sh -c 'redis-server --hz ${H:-1}'"],
  ["docker run -iteH=20 redis sh -c 'redis-server --hz ${H:-1}'"],
  ['docker run -dv ./d:/c -w/c -p1:1 redis r.conf'],
  ['[Service]\nUnsetEnvironment=O\nEnvironment="O=--hz 1"\nExecStart=redis-server --hz 20 $O'],
  ['[Service]\nEnvironment=A=20 B=1\nUnsetEnvironment=A=1 B=1\nExecStart=redis-server --hz ${A}${B}'],
  ['FROM redis\nONBUILD CMD ["r.conf"]\nCMD ["--hz", "20"]'],
  [COPIES, { '.dockerignore': '*.conf\n# d\ndd\nr.conf' }],
  [COPIES, { '.dockerignore': '*\r\n!d/*.conf\r\n' }],
  [COPIES, { '.dockerignore': 'd', 'main.dockerignore': '' }],
  ['include: [d/c.yaml]', { 'd/c.yaml': service("command: /c/r.conf, volumes: ['.:/c']") }],
  ['include: [{path: d/c.yaml}]', { 'd/c.yaml': service('command: --hz $A$B'), 'd/.env': 'A=1\nB=0', '.env': 'A=2' }],
])('follows %j', (main, files) => {
  const { lines, left } = read(main, files);
  expect([lines, left]).toEqual([['hz 20'], {}]);
});

it("follows an init container without a shell, and the ConfigMap of the pod's namespace", () => {
  const own = manifestOf(
    { image: 'redis', args: ['/scratch/x.conf'] },
    { 'x.conf': 'hz 20' },
    { command: ['cp', '/conf/x.conf', '/scratch'] },
  );
  const other = '{kind: ConfigMap, metadata: {name: c, namespace: b}, data: {x.conf: hz 1}}';
  const { lines, left } = read(`${own.replaceAll('metadata:', 'metadata:\n  namespace: a')}---\n${other}`);
  expect([lines, left]).toEqual([['hz 20'], {}]);
});

it.each([
  ['hz', 'H=1; read H; redis-server --hz $H'],
  ['hz', 'H=1; ((H++)); redis-server --hz $H'],
  ['hz', 'H=1; f() { grep a b && return; H=2; }; f; redis-server --hz $H'],
  ['export', 'export $(cat vars); redis-server --hz ${H:-1}'],
  ['r.conf', 'perl -pi -e s/1/2/ r.conf; redis-server r.conf'],
  ['x.conf', 'sed -i s/1/2/ r.conf; cat r.conf > x.conf; redis-server x.conf'],
  ['r.conf ...', 'redis-server "r.conf --requirepass hunter2"'],
  ['r.conf', '[Service]\nExecStartPre=/bin/sed -i s/1/2/ r.conf\nExecStart=redis-server r.conf'],
  ['ExecStartPost', '[Service]\nExecStart=redis-server r.conf\nExecStartPost=tune'],
  ['STOPSIGNAL', 'FROM redis\nSTOPSIGNAL SIGINT\nCMD ["r.conf"]'],
  ['none.yaml', `include: [none.yaml]\n${service('command: r.conf')}`],
  ['extends', 'services: {a: {image: redis, command: r.conf}, b: {extends: a}}'],
])('names %s for %j', (key, main) => {
  expect(Object.keys(read(main).left ?? {})).toEqual([key]);
});

it('refuses what Docker reads by other rules, or not at all', () => {
  expect(() => read('# syntax=a\n# escape=`\nFROM redis\nCMD ["r.conf"]')).toThrow('escape directive');
  expect(() => read('docker run --env-file e redis r.conf', { e: 'export H=1' })).toThrow('has a space');
  expect(() => read('FROM redis AS a\nONBUILD ENV H=2\nFROM a\nCMD ["r.conf"]')).toThrow('ONBUILD');
  for (const pattern of ['d/r.conf', '/d/', '**/*.conf', '?/[q-s].*', '!d\n**'])
    expect(() => read(COPIES, { '.dockerignore': pattern })).toThrow(/\.dockerignore excludes.*given/);
});

it('ends on input that multiplies', () => {
  const calls = Array.from({ length: 40 }, (_, index) => `f${index}() { f${index + 1}; f${index + 1}; }\n`);
  expect(() => read(`${calls.join('')}f0`)).toThrow('too many');
  expect(() => read(`A=x\n${'A="$A $A"\n'.repeat(15)}redis-server ${'$A '.repeat(3000)}`)).toThrow('too long');
  expect(() => read('include: [a]', { a: 'include: [a, a]' })).toThrow('includes itself');
});
