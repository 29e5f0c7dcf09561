import { describe } from 'vitest';
import { testSeededBugs } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { BUGS } from './return-to-idle.bugs.testkit.ts';

describe.skipIf(!hasGo)('a Go program', () => testSeededBugs(BUGS));
