// @module-tag slow
import { describe } from 'vitest';
import { testSeededBugs } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { BUGS } from './api.bugs.testkit.ts';

describe.skipIf(!hasGo)('the API of a Go service', () => testSeededBugs(BUGS));
