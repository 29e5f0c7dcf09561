import { expect, it } from 'vitest';
import { csvLine } from './csv.ts';

it('escapes quotes, commas, line breaks, and text that a spreadsheet would run as a formula', () => {
  expect(csvLine(['a', 'b,c', 'say "x"', 'two\nlines', 'a\rb', undefined, null, 1.25, 1 / 3])).toBe(
    'a,"b,c","say ""x""","two\nlines","a\rb",,,1.25,0.333333333\n',
  );
  expect(csvLine(['=1+1', '+1', '-1', '@SUM(A1)', '\tx', '=HYPERLINK("x","y")', -1])).toBe(
    `'=1+1,'+1,'-1,'@SUM(A1),'\tx,"'=HYPERLINK(""x"",""y"")",-1\n`,
  );
});
