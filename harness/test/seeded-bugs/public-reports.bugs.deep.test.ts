import { BUGS } from './public-reports.bugs.testkit.ts';
import { testSeededBugs } from './seeded-bug.testkit.ts';

testSeededBugs(BUGS);
