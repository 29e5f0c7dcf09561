import { expect, test } from 'vitest';
import { parseMembers } from './parse-members.ts';

test('names members as the user typed them', () => {
  expect(parseMembers('node-a:7373, 10.0.0.8')).toEqual([
    { name: 'node-a:7373', address: 'node-a', port: 7373 },
    { name: '10.0.0.8', address: '10.0.0.8', port: undefined },
  ]);
});

test.each(['', 'a:0', 'a:99999', 'http://a:1', 'a,,b', 'a b', '[fe80::1]:6379'])('rejects %j', (text) => {
  expect(() => parseMembers(text)).toThrowErrorMatchingSnapshot();
});

test('rejects a duplicate member', () => {
  expect(() => parseMembers('a:1,a:1')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: duplicate address in --addresses (given: a:1); list each once]`,
  );
});

test('rejects the next flag, which is taken as the value when that is missing', () => {
  expect(() => parseMembers('--json')).toThrow('invalid address');
});
