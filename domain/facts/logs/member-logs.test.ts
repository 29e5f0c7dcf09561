import { expect, it } from 'vitest';
import { addSecrets } from '../../../util/mask.ts';
import { describeKind } from '../../model/recorded/run-logs.ts';
import { logsOf, randomWord } from './logs.testkit.ts';
import { MemberLogs } from './member-logs.ts';

const kindsIn = (text: string) => logsOf({ n1: text }).messages.map((each) => `${each.level}: ${describeKind(each)}`);

it.for([
  '    2026/01/02 10:00:00 [ERR] no ack from n2: timeout',
  '2026-01-02T10:00:00.1Z [ERROR] no ack from 10.0.0.2:7000: peer="{Voter a}" error=timeout',
  '{"ts":1.5,"msg":"no ack from n2","error":"timeout","caller":"a/b.go:7","level":"error"}',
  '{"level":50,"time":1,"msg":"no ack from n2","err":{"type":"Error","message":"timeout"}}',
  '{"level":"ERROR","fields":{"message":"no ack from n2: timeout"},"target":"a::b"}',
  'time=2026-01-02T10:00:00Z level=error msg="no ack from n2" err=timeout peer=otter',
  '2026-01-02T10:00:00Z\terror\tnet/ping.go:7\tno ack from n2\t{"error": "timeout", "peer": "otter"}',
  'E0102 10:00:00.000001    77 ping.go:12] no ack from deadbeef: timeout',
  '10:00:00.123 [pool-one] ERROR o.e.net.Pinger - no ack from /tmp/a/b: timeout',
  'ERROR [GossipStage:1] 2026-01-02 10:00:00,123 Gossiper.java:12 - no ack from /10.0.0.2: timeout',
  '2026-01-02 10:00:00,123 - app.net - ERROR - no ack from n2: timeout',
  '\x1b[2m10:00:00\x1b[0m \x1b[31mERROR\x1b[0m no ack from n2: timeout\r',
  'time=2026-01-02T10:00:00Z level=ERROR+2 msg="no ack from n2" err=timeout',
  '10:00:00 [log] [ERROR] no ack from n2: timeout',
  'ERROR:app.n1:no ack from n2: timeout',
  '[E 260102 10:00:00 web:12] no ack from n2: timeout',
  '=ERROR REPORT==== 2-Jan-2026::10:00:00.1 ===\nno ack from n2: timeout\n',
  '\0\x01\ufffd\ufffdERROR no ack from n2: timeout',
  `{"data":"${'x'.repeat(1e6)}","level":"error","msg":"no ack from n2: timeout"}`,
])('finds the same error in format %#', (line) => {
  expect(kindsIn(line)).toEqual(['error: no ack from # timeout']);
});

it.for([
  ['7:S 02 Jan 2026 10:00:00.123 # Error condition on socket', 'error: Error condition on socket'],
  ['7:S 02 Jan 2026 10:00:00.123 # Cluster state changed: fail', 'warning: Cluster state changed: fail'],
  ['7:M 02 Jan 2026 10:00:00.123 # valkey 9.0.1 crashed by signal: 11', 'panic: valkey # crashed by signal: #'],
  ['2026/01/02 10:00:00 failed to dial n2', 'error: failed to dial #'],
  ['[WARN] 2 errors occurred:\n\t* Failed to join n2\n\n* Failed to join n3', 'warning: errors occurred:'],
  ['W0102 10:00:00.000001 7 a.go:1] got ERROR from n2', 'warning: got ERROR from #'],
  [
    'panic: index out of range [3]\n\ngoroutine 7 [running]:\nmain.decode(0x1)\n\t/a.go:1\n\ngoroutine 8 [select]:\nmain.b()',
    'panic: panic: index out of range [#] in main.decode',
  ],
  [
    'http: panic serving n2: bad\ngoroutine 7 [running]:\npanic({0x1})\n\t/p.go:1\nmain.serve.func1()\n\t/a.go:1',
    'stack trace: http: panic serving # bad in main.serve',
  ],
  [
    "TypeError: no entry\n    at Map.get (<anonymous>)\n    at Peer.clean (/a/b.js:1:2) {\n  code: 'ERR'\n}",
    'stack trace: TypeError: no entry in Peer.clean',
  ],
  [
    'java.lang.NullPointerException\n\tat java.base/java.util.A.b(A.java:1)\n\tat org.a.Ring.lambda$add$2(Ring.java:7)',
    'stack trace: java.lang.NullPointerException in Ring.lambda$add',
  ],
  [
    'Traceback (most recent call last):\n  File "/a.py", line 1, in run\n    log(ERROR)\n  File "/a.py", line 9, in tick\n    x\nKeyError: \'otter\'',
    'stack trace: KeyError: # in tick',
  ],
  [
    "thread 'worker' panicked at src/a.rs:1:2:\nno delta\nstack backtrace:\n   0: a::b\n             at ./src/a.rs:1:2",
    'panic: no delta in a::b',
  ],
  ["thread 'main' panicked at 'no delta', src/a.rs:1:2", 'panic: no delta in src/a.rs'],
  ['FATA[0003] no delta', 'panic: no delta'],
  ['2026-01-02T10:00:00+00:00 critical: no delta', 'panic: no delta'],
  ['WARNING: DATA RACE\nRead at 0x1 by goroutine 7:\n  main.a()', 'stack trace: WARNING: DATA RACE in main.a'],
  ['Fri Jan 01 2027 10:00:00 failed to dial', 'error: failed to dial'],
  ['ERROR sync{peer=otter id=3}: app: no delta', 'error: sync: app: no delta'],
  ['[WARN] join:\n  error=\n  | 1 error occurred:\n  | \t* timeout', 'warning: join:'],
  ['7:M 02 Jan 2026 10:00:00.123 # Failed opening the file', 'error: Failed opening the file'],
  ['Exception in callback tick', 'error: Exception in callback tick'],
  ['java.lang.NullPointerException: null', 'error: java.lang.NullPointerException: null'],
  ['{"level":"ERROR","message":"sync","exc_info":"Traceback:\\n  File a\\nKeyError: 1"}', 'error: KeyError: sync: #'],
  [
    '=CRASH REPORT==== 2-Jan-2026::10:00:00.1 ===\n  crasher:\n    pid: <0.1.0>\n    exception error: bad argument\n    links: [otter]',
    'error: crasher: exception error: bad argument',
  ],
  [
    '    | Traceback (most recent call last):\n    |   File "/a.py", line 1, in tick\n    | KeyError: 1\n    +---\nINFO joined',
    'stack trace: KeyError: # in tick',
  ],
] as const)('reads message %# as one, however it is split into chunks', ([text, kind]) => {
  expect(kindsIn(text)).toEqual([kind]);
  const logs = new MemberLogs();
  for (const character of text.replaceAll('\n', '\r\n')) logs.write('n1', character);
  expect(logs.snapshot()).toEqual(logsOf({ n1: text }));
});

it.for([
  '[INFO] retrying after ERROR: failed to dial',
  '{"msg":"[ERROR] failed to dial","level":"debug"}',
  '7:M 02 Jan 2026 10:00:00.123 * Unable to partial resync',
  'failure detector: n2 failed; errors=0, last error: none',
  'starting with --log-level=ERROR',
  'TRAC[0003] failed to dial',
  '2026-01-02T10:00:00+00:00 notice: failed to dial',
  '=INFO REPORT==== 2-Jan-2026::10:00:00.1 ===\nfailed to dial',
  '  INFO app: joined\n    at src/a.rs:12 on worker ThreadId(3)',
  'listening\n  at 10:00:00',
])('finds no error in %j', (line) => {
  expect(kindsIn(line)).toEqual([]);
});

it('reads the error that follows a traceback which was cut short', () => {
  const cut = 'Traceback (most recent call last):\n  File "/a.py", line 1, in run';
  expect(kindsIn(`${cut}\nERROR:app:bad checksum`)).toContain('error: bad checksum');
});

it('masks a secret that a colour interrupts, or that the end of the quote would cut', () => {
  addSecrets({ API_TOKEN: 'zqxjkvbwpfgmzqxj' });
  const logs = logsOf({ n1: `ERROR bad zqxjk\x1b[0mvbwpfgmzqxj\nERROR ${'a '.repeat(194)}zqxjkvbwpfgmzqxj` });
  expect(logs.messages[0]?.quote).toEqual(['ERROR bad [masked:API_TOKEN]']);
  expect(JSON.stringify(logs)).not.toContain('zqx');
});

const flood = (lineOf: (word: string) => string): string =>
  Array.from({ length: 2000 }, (_, index) => `${lineOf(randomWord(index))}\n`).join('');

it('keeps an error amid thousands that differ in a name, and counts them all', () => {
  const half = flood((word) => `ERROR session ${word} expired`);
  const { messages, omitted } = logsOf({ n1: `${half}ERROR bad checksum\n${half}` });
  expect([omitted, messages.reduce((sum, { count }) => sum + count, 0)]).toEqual([undefined, 4001]);
  expect(messages.map(describeKind)).toEqual(expect.arrayContaining(['session # expired', 'bad checksum']));
});

it('keeps the last error after thousands that share no word, and says how many it left out', () => {
  const { messages, omitted } = logsOf({ n1: `${flood((word) => `ERROR ${word}`)}ERROR bad checksum` });
  expect(messages.length).toBeLessThanOrEqual(200);
  expect(messages.at(-1)?.template).toBe('bad checksum');
  expect(omitted).toBe(2001 - messages.filter(({ count }) => count === 1).length);
});
