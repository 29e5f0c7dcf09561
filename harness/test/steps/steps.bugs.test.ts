import { testSeededBugs } from '../seeded-bugs/seeded-bug.testkit.ts';
import { BUGS } from './steps.bugs.testkit.ts';

testSeededBugs(BUGS);
