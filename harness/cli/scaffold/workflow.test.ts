import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { commit, enterProject } from '../../app/subjects/project.testkit.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { workflowFor } from './workflow.ts';

/** Evaluates expressions as GitHub does. Only a string literal has a value here. */
const evaluated = (text: string): string =>
  text.replace(/\$\{\{\s*(?:'([^']*)'|.*?)\s*\}\}/gs, (_, literal) => literal ?? 'EVALUATED');

test.each([`\${{ github.token }}`, `a$\${{'b'}}\${{`, 'a\nb: c', 'a: #b'])('the name %j stays text', async (name) => {
  commit(enterProject({ [`${name}/go.mod`]: '' }));
  process.chdir(name);
  const { subject } = await resolveOptions({ protocol: 'swim' });
  const { defaults, steps } = parse(workflowFor(subject, { image: name }, undefined).text).jobs.test;
  expect(evaluated(defaults.run['working-directory'])).toBe(name);
  expect(evaluated(steps[2].with['go-version-file'])).toBe(`${name}/go.mod`);
  expect(evaluated(steps[4].run)).toMatch(/^docker pull (?!.*EVALUATED)/s);
});
