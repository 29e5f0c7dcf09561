import { expect, it } from 'vitest';
import { SimAddresses } from '../../../harness/clusters/sim/sim-addresses.ts';
import { AddressBook } from './address-book.ts';

it('names the member that has an address, or had it last', () => {
  const addresses = new SimAddresses(['n1', 'n2', 'n3']);
  const book = new AddressBook(addresses);
  const namesOf = (...texts: string[]) => texts.map((text) => book.nameOf(text));
  for (const member of ['n1', 'n2']) book.record(member);
  expect(namesOf('10.0.0.1', '10.0.0.3:80', '10.0.0.4', 'n1', '')).toEqual([
    'n1',
    'n3',
    undefined,
    undefined,
    undefined,
  ]);
  addresses.move('n1');
  expect(namesOf('10.0.0.1', '10.0.0.4')).toEqual(['n1', 'n1']);
  addresses.assign('n3', addresses.of('n2'));
  book.record('n3');
  addresses.move('n3');
  expect(namesOf('10.0.0.2', '10.0.0.5')).toEqual(['n3', 'n3']);
});
