import { openLocal } from '../../subjects/protocols/open-local.testkit.ts';
import { clusterConformance } from '../conformance/suite.testkit.ts';

clusterConformance('local', openLocal);
