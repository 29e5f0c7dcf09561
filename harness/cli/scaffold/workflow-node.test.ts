import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { workflowNode } from './workflow-node.ts';

test('the workflow replaces a version of Node.js that has reached its end of life', () => {
  enterProject({ 'package.json': '{}' });
  expect([20, 21, 22, 23, 24, 25, 26, 28].map((major) => workflowNode(major))).toEqual([
    24, 24, 22, 24, 24, 26, 26, 28,
  ]);
});

test('a project that names its engines keeps the version that it runs on', () => {
  enterProject({ 'package.json': '{ "engines": { "node": "20.x" } }' });
  expect(workflowNode(20)).toBe(20);
});
