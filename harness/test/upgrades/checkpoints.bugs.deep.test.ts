import { testSeededBugs } from '../seeded-bugs/seeded-bug.testkit.ts';
import { BUGS } from './checkpoints.bugs.testkit.ts';

testSeededBugs(BUGS);
