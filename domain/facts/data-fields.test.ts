import { expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import { fieldsOf, isRecord } from './data-fields.ts';

it('a record has its fields', () => {
  expect([isRecord({ a: 2 }), fieldsOf({ a: 2 })]).toEqual([true, { a: 2 }]);
});

it.each<[Data | undefined]>([[undefined], [null], [2], ['text'], [[2]]])('%j has no fields', (value) => {
  expect([isRecord(value), fieldsOf(value)]).toEqual([false, {}]);
});
