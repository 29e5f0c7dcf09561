import { expect, test } from 'vitest';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { parseFile, readSuite } from '../gates/suite/file/read-suite.ts';
import { readOldSuite } from '../revisions/suite/old-suite.ts';
import { migrateSuiteFile } from './suite-file.ts';

const OLD = `
node: ./old.py
nodes: 5
profile: Default
scenarios:
  nodes: { formed: true, regions: 2, between: 80ms }
  cut: { steps: [{ partition: { between: [n1, n2] } }] }
capacity: { regions: 2, between: 80ms, seeds: 2, detect: 10s, budget: 1kB/s }
explore: { nodes: 4-5, seeds: 9, threads: 2, settings: drawn, all: true }
`;

const TODAY = `
program: ./old.py
members: 5
profile: production
scenarios:
  nodes: { preformed: true, regions: 2, rtt: 80ms }
  cut: { steps: [{ partition: { between: [n1, n2] } }] }
capacity: { regions: 2, rtt: 80ms, runs: 2, maxDetection: 10s, maxBandwidth: 1kB/s }
explore: { members: 4-5, runs: 9, parallel: 2, profile: random, keepGoing: true }
`;

test.each([OLD, TODAY])('renames options, but neither scenarios nor the keys of steps (%#)', (text) => {
  expect(parseFile(text, 'hearsay.yaml', '.', migrateSuiteFile)).toEqual(parseFile(TODAY, 'hearsay.yaml'));
});

test("the old side of a gate gets its own program, and the working tree's file is refused", () => {
  enterProject({ 'old.yaml': OLD, 'hearsay.yaml': 'program: ./new.py\nscenarios: { crash: { kill: one } }' });
  const { scenarios } = readOldSuite(readSuite('hearsay.yaml'), '.', 'old.yaml');
  expect(scenarios).toMatchObject([{ options: { program: expect.stringContaining('old.py') } }]);
  expect(() => readSuite('old.yaml')).toThrow(/unknown key.*node/);
});
