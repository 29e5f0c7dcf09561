import { expect, it } from 'vitest';
import type { MemberProcess } from './member-processes.ts';
import { inspectorPort } from './node-stacks.ts';
import { dumpersOf, nodeToInspect, whyNoStacks, whyNotInDump } from './stack-sources.ts';

const processOf = (pid: number, name: string, runtime: MemberProcess['runtime'], ...signals: string[]) => ({
  ...{ pid, name, runtime, parent: pid - 1, cpu: 0 },
  catches: (signal: string) => signals.includes(signal),
});

it('takes the stacks of each process, or says why not', () => {
  const all = [
    processOf(1, 'tini', undefined, 'SIGABRT'),
    processOf(2, 'npm', 'node', 'SIGUSR1'),
    processOf(3, 'node', 'node', 'SIGUSR1'),
    processOf(4, 'java', 'jvm', 'SIGQUIT'),
    processOf(5, 'java', 'jvm'),
    processOf(6, 'embedder', 'jvm', 'SIGQUIT'),
    processOf(7, 'gunicorn', 'python', 'SIGABRT'),
    processOf(8, 'python3', 'python', 'SIGABRT', 'SIGBUS'),
    processOf(9, 'service', 'go', 'SIGABRT'),
  ];
  const node = nodeToInspect(all);
  expect(node?.pid).toBe(3);
  expect(dumpersOf(all).map(({ pid, survives }) => [pid, survives])).toEqual([
    [4, true],
    [6, false],
    [8, false],
    [9, false],
  ]);
  expect(whyNoStacks(all, node)).toEqual(
    [/^process 1 /, /^process 2 /, /^process 5 .*-Xrs/, /^process 7 .*-X faulthandler/].map((pattern) =>
      expect.stringMatching(pattern),
    ),
  );
  expect(whyNoStacks([], undefined)).toHaveLength(1);
});

it("does not take one process's dump, or the member's own output, for the stacks of another", () => {
  const go = dumpersOf([1, 2].map((pid) => processOf(pid, 'service', 'go', 'SIGABRT')));
  const dump = 'SIGABRT: abort\nPC=0x40\n\ngoroutine 1 [select]:\n';
  expect(whyNotInDump(go, dump + dump)).toEqual([]);
  expect(whyNotInDump(go, dump)).toEqual([expect.stringContaining('1 of these')]);
  expect(whyNotInDump(go.slice(1), 'shutting down\n')).toEqual([expect.stringMatching(/^process 2 .*signal\.Notify/)]);
});

it.each([
  ['25.392-b08 mixed mode):', 0],
  ['17.0.15+6 mixed mode, sharing):\n\nThreads class SMR info:', 0],
  ['21.0.6+7 mixed mode, sharing):\n\nThreads class SMR info:', 1],
])('says that a dump lacks virtual threads only if the JVM has them: %j', (version, notes) => {
  const jvm = dumpersOf([processOf(1, 'java', 'jvm', 'SIGQUIT')]);
  expect(whyNotInDump(jvm, `Full thread dump OpenJDK 64-Bit Server VM (${version}\n`)).toHaveLength(notes);
});

it.each([
  ['node --inspect server.js 8080', 9229],
  ['node --inspect=127.0.0.1:9230 server.js', 9230],
  ['node --inspect=[::1]:9231 server.js', 9231],
  ['node --inspect=10.0.0.1 server.js', 9229],
  ['--inspect-port=1 node --inspect-port 9232 server.js', 9232],
])("finds the inspector's port in %s", (words, port) => {
  expect(inspectorPort(words.split(' '))).toBe(port);
});
