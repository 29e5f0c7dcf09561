import { expect, test } from 'vitest';
import { describeMemberError } from './describe-error.ts';

test.each([
  [
    'a password',
    new Error('NOAUTH Authentication required.'),
    'set HEARSAY_USERNAME or HEARSAY_PASSWORD: NOAUTH Authentication required.',
  ],
  [
    'another password',
    new Error('alertmanager answered 401: '),
    'set HEARSAY_USERNAME or HEARSAY_PASSWORD: alertmanager returned 401: ',
  ],
  ['nothing', new TypeError('fetch failed', { cause: new Error('getaddrinfo ENOTFOUND') }), 'getaddrinfo ENOTFOUND'],
  ['no list', 'a text that was thrown', 'a text that was thrown'],
])('describes the error of a member that requires %s', (_, error, problem) => {
  expect(describeMemberError(error, { ifRefused: 'start it with -client=0.0.0.0' })).toBe(problem);
});

test('uses ifRefused, if set, to explain a refused connection', () => {
  const refused = new Error('connect ECONNREFUSED 198.18.1.2:8500');
  const ifRefused = 'start it with -client=0.0.0.0: it answers on 127.0.0.1 only';
  expect(describeMemberError(refused, { ifRefused })).toBe(ifRefused);
  expect(describeMemberError(refused)).toBe(refused.message);
});
