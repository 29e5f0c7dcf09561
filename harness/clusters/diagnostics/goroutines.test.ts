import { expect, it } from 'vitest';
import { groupGoroutines } from './goroutines.ts';

const waiting = (
  id: number,
  line: number,
): string => `goroutine ${id} gp=0xc00${id} m=nil [chan receive, ${id} minutes]:
runtime.gopark(0x6b6c3a?, 0x${id}?)
\truntime/proc.go:462 +0xce fp=0xc${id} sp=0xbd8 pc=0x485a6e
raft.(*Raft).replicate(0xc00${id}, {0x1, 0x2})
\traft/replication.go:${line} +0x86 fp=0xc${id} sp=0xbd8 pc=0x730546
created by raft.start in goroutine ${id + 1}
\traft/state.go:147 +0x76`;

it('lists equal stacks once, without the frames of the runtime', () => {
  const idle = 'goroutine 2 gp=0xc0 m=nil [force gc (idle)]:\nruntime.gopark(0x0?)\n\truntime/proc.go:462 +0xce';
  const dump = ['SIGABRT: abort', waiting(5, 20), idle, waiting(6, 503), waiting(7, 503)].join('\n\n');
  const stack = (line: number) =>
    `[chan receive]:\nraft.(*Raft).replicate\n\traft/replication.go:${line}\ncreated by raft.start\n\traft/state.go:147`;
  expect(groupGoroutines(dump)).toBe(`2 goroutines ${stack(503)}\n\n1 goroutine ${stack(20)}\n\nSIGABRT: abort`);
});

it('leaves the stacks of other runtimes as they are', () => {
  const dump = 'Thread 0x7f (most recent call first):\n  File "a.py", line 2 in wait\n\nCurrent thread 0x7e:\n';
  expect(groupGoroutines(dump)).toBe(dump);
});
