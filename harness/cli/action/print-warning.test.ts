import { expect, test, vi } from 'vitest';
import { writeUnescaped } from '../common/guard-output.ts';
import { printWarning } from './print-warning.ts';

vi.mock('../common/guard-output.ts');

test('a warning is one workflow command, whatever its text', () => {
  printWarning('100%\r\n::error::a');
  expect(vi.mocked(writeUnescaped).mock.calls.map(([, text]) => text)).toEqual(['::warning::100%25%0D%0A::error::a\n']);
});
