import { expect, it } from 'vitest';
import { readMessage } from './messages.ts';

it.each([
  ['7', 7],
  ['1152921504606846977', '1152921504606846977'],
  ['1152921504606846978', '1152921504606846978'],
])('keeps the generated id %s exact', (digits, id) => {
  const line = `{"src":"n1","dest":"c1","body":{"type":"generate_ok","id":${digits}}}`;
  expect(readMessage(line)).toMatchObject({ body: { id } });
});
