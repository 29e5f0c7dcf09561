import { expect, it, onTestFinished } from 'vitest';
import { ResidentShell } from './resident-shell.ts';
import { localShell } from './shell.ts';

function open(timeoutMs?: number) {
  const resident = new ResidentShell({}, timeoutMs);
  onTestFinished(() => resident.close());
  return resident.withPrefix(['env']);
}

const PARENT = ['sh', '-c', 'echo $PPID'];

it('passes arguments and input as text, like a direct spawn', async () => {
  const shell = open();
  for (const text of ['', 'a\n\n', `it's "$(echo x)" \`echo y\` \\n %s ) é\nb`, 'x'.repeat(100_000)]) {
    const expected = await localShell().run(['cat'], text);
    expect(await shell.run(['cat'], text)).toBe(expected);
    expect(await shell.run(['printf', '%s', text], text)).toBe(expected);
  }
});

it('rejects with the error output, and goes on', async () => {
  const shell = open();
  await expect(shell.run(['sh'], 'echo out; echo why >&2; exit 3')).rejects.toThrow('sh: why');
  expect(await shell.run(['sh'], 'echo out; echo why >&2')).toBe('out');
});

it('forks this process only for a command that would have to wait', async () => {
  const shell = open();
  const parents = await Promise.all([shell.run(PARENT, ''), shell.run(PARENT, '')]);
  expect(parents.map((pid) => Number(pid) === process.pid)).toEqual([false, true]);
});

it('ends a command that hangs, and spawns later ones directly', async () => {
  const shell = open(50);
  await expect(shell.run(['sleep', '30'], '')).rejects.toThrow('sleep 30');
  expect(Number(await shell.run(PARENT, ''))).toBe(process.pid);
});
