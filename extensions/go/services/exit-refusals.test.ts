import { expect, it } from 'vitest';
import { cgoStubRefusal, childProcessRefusal } from './exit-refusals.ts';

it.each([
  ['example.test/app/sub.(*Pool).start(0xc0, {0x1, 0x2})', 'example.test/app/sub'],
  ['example.test/hooks%2ev2.Run[...]({0x1})', 'example.test/hooks.v2'],
  ['main.main.func1()', 'main'],
])('names the package of the first frame outside os/exec: %s', (frame, name) => {
  const frames = ['syscall.StartProcess(...)', 'os/exec.(*Cmd).Start(0xc0)', frame, 'example.test/other.Run()'];
  const stack = `goroutine 1 [running]:\n${frames.map((line) => `${line}\n\tsome/file.go:1 +0x2\n`).join('')}`;
  const refusal = childProcessRefusal({ program: 'helper', stack, atMs: 0 }, 1, 'failed');
  expect(refusal?.message).toContain(`package ${name} tried to run helper`);
});

it('recognizes the stub of a package that needs cgo', () => {
  const line = "fatal: Binary was compiled with 'CGO_ENABLED=0', go-sqlite3 requires cgo to work";
  expect(cgoStubRefusal(line)?.message).toMatch(/^package go-sqlite3 needs cgo/);
  expect(cgoStubRefusal('fatal: cannot open the database')).toBeUndefined();
});
