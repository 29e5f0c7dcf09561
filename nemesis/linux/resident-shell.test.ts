import { expect, it, onTestFinished, vi } from 'vitest';
import { ResidentShell } from './resident-shell.ts';
import { CommandTimeoutError, localShell } from './shell.ts';

function open() {
  const resident = new ResidentShell({});
  onTestFinished(() => resident.close());
  return resident.withPrefix(['env']);
}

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

it('starts another shell only for a command that would have to wait', async () => {
  const shell = open();
  const shellOf = () => shell.run(['sh', '-c', 'ps -o pgid= -p $$'], '');
  const first = await Promise.all([shellOf(), shellOf()]);
  expect(new Set(first).size).toBe(2);
  expect(await Promise.all([shellOf(), shellOf()])).toEqual(first);
});

it('waits for a command on a host that stalls for a minute, but ends one that hangs', async () => {
  const shell = open();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const hanging = shell.run(['sleep', '30'], '');
  vi.runOnlyPendingTimers();
  await expect(hanging).rejects.toThrow(CommandTimeoutError);
  const slow = shell.run(['cat'], 'done');
  vi.advanceTimersByTime(60_000);
  expect(await slow).toBe('done');
});
