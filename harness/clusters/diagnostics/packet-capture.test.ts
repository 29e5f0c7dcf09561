import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { localShell, type NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { removeDirectory } from '../../host/directories.ts';
import { PacketCapture } from './packet-capture.ts';

const running = (script: string): NamespaceShell => ({
  ...localShell(),
  start: () => localShell().start(['sh', '-c', script]),
});

test('keeps the newest packets within the limit, and says what is missing', async () => {
  const capture = new PacketCapture(1, 2 * (24 + 4));
  await capture.open('n1', running('echo ready; for n in 1 2 3 4 5; do echo 0"$n"0"$n"; done; cat; echo dropped 7'));
  const [directory = '', remarks] = (await capture.end())?.split('\n') ?? [];
  onTestFinished(() => removeDirectory(directory));
  const files = readdirSync(directory).map((name) => [name, readFileSync(join(directory, name)).toString('hex', 24)]);
  expect(Object.fromEntries(files)).toEqual({ 'n1.earlier.pcap': '03030404', 'n1.pcap': '0505' });
  expect(remarks).toMatch(/Of n1, only the last two files .* lacks 7 packets/);
});

test('a capture that cannot start says why, and leaves nothing', async () => {
  const capture = new PacketCapture(1);
  await expect(capture.open('n1', running('echo no socket >&2; exit 1'))).rejects.toThrow(/cannot start.*no socket/);
  expect(await capture.end()).toBeUndefined();
});
