import { testSeededBugs } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { BUGS } from './total-order.bugs.testkit.ts';

testSeededBugs(BUGS);
