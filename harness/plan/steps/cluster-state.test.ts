import { expect, it } from 'vitest';
import { drawnBy, type Group, mayOverlap, named } from './cluster-state.ts';

it.each<[string, Group, Group, boolean]>([
  ['the same member', named(['n1', 'n2']), named(['n2']), true],
  ['other members', named(['n1']), named(['n2']), false],
  ['a member and a choice of the seed', named(['n1']), drawnBy('1'), true],
  ['no member and a choice of the seed', named([]), drawnBy('1'), false],
  ['a member and a choice that spares it', named(['n1']), { ...drawnBy('1'), without: ['n1'] }, false],
  ['two members and a choice that spares one', named(['n1', 'n2']), { ...drawnBy('1'), without: ['n1'] }, true],
])('knows whether %s may overlap', (_, a, b, expected) => {
  expect([mayOverlap(a, b), mayOverlap(b, a)]).toEqual([expected, expected]);
});
