import { expect, it } from 'vitest';
import { heapEnvironment } from './heap-size.ts';

it('leaves GOGC unset in a small cluster, and lowers it to a floor in a large one', () => {
  expect([8, 16, 1000].map(heapEnvironment)).toEqual([{}, { GOGC: '50' }, { GOGC: '10' }]);
});
