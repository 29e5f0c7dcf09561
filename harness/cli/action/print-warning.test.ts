import { expect, test, vi } from 'vitest';
import { printWarning } from './print-warning.ts';

test('a warning is one workflow command, whatever its text', () => {
  const write = vi.spyOn(Object.getPrototypeOf(process.stdout) as NodeJS.WriteStream, 'write').mockReturnValue(true);
  printWarning('100%\r\n::error::a');
  const texts = write.mock.calls.map(([text]) => text);
  write.mockRestore();
  expect(texts).toEqual(['::warning::100%25%0D%0A::error::a\n']);
});
