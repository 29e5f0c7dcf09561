import { expect, it } from 'vitest';
import { aliasesOf, expandAliases } from './member-aliases.ts';

it('finds a container in any case, unless another differs from it only in case', () => {
  const members = [
    { name: 'n1', aliases: ['Shop_1', 'Cache'] },
    { name: 'n2', aliases: ['Shop_2', 'cache'] },
  ];
  expect(expandAliases(['shop_1', 'SHOP_2', 'cache'], aliasesOf(members, []))).toEqual(['n1', 'n2', 'cache']);
});
