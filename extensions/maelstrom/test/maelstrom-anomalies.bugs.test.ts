import { testSeededBugs } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { BUGS } from './maelstrom-anomalies.bugs.testkit.ts';

testSeededBugs(BUGS);
