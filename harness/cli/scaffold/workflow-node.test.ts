import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { workflowNode } from './workflow-node.ts';

test('the workflow replaces a version of Node.js that is older than hearsay supports', () => {
  enterProject({ 'package.json': '{}' });
  expect([22, 24, 26, 28].map((major) => workflowNode(major))).toEqual([26, 26, 26, 28]);
});

test('a project that names its engines keeps the version that it runs on', () => {
  enterProject({ 'package.json': '{ "engines": { "node": "24.x" } }' });
  expect(workflowNode(24)).toBe(24);
});
