import { expect, it } from 'vitest';
import { parseHcl } from './hcl.ts';

it.each([
  ['# a\r\n// b\r\n/* c\r\n */', {}],
  ['a = true, "b c" = false\nd-e = "#//" # f', { a: true, 'b c': false, 'd-e': '#//' }],
  ['a = [-1, 0x1f, 010, 1.5, 1e3,]', { a: [-1, 31, 8, 1.5, 1000] }],
  ['a { b = 1 }\na = { c = 2 }', { a: [{ b: 1 }, { c: 2 }] }],
  ['a "b" c {}', { a: [{ b: [{ c: [{}] }] }] }],
  ['a = [{ b = 1 }, { b = [] }]', { a: [{ b: 1 }, { b: [] }] }],
  [String.raw`a = "{{ IP \"eth0\" }}\t\u00e9\101\\"`, { a: '{{ IP "eth0" }}\téA\\' }],
  [`a = "\${f("{}")}"`, { a: `\${f("{}")}` }],
  ['a = <<EOF\r\n x "\r\nEOF\r\nb = <<-E\n   y\n  E\n', { a: ' x "\n', b: ' y\n' }],
])('parses %j', (text, expected) => {
  expect(parseHcl(text)).toEqual(expected);
});

it.each([
  'a = hunter2',
  'a = "hunter2',
  'a { b = 1',
  'a = ["hunter2" 2]',
  'a hunter2',
  '}',
  '/* hunter2',
  'a = <<E\nx',
])('rejects %j with the line, and without its text', (text) => {
  expect(() => parseHcl(`\n${text}`)).toThrow(/^invalid HCL in line 2: (?!.*hunter2)/);
});
