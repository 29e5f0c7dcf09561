import { expect, test } from 'vitest';
import type { LocatedBuild } from '../build-identity.ts';
import { commit, enterProject, git } from '../project.testkit.ts';
import { isSameCode } from './same-code.ts';

const buildOf = (file: string): LocatedBuild => ({
  digest: file,
  configuration: '',
  parts: [{ kind: 'file', name: file, digest: file, files: [file] }],
});

test('jars have the same code if their entries do', () => {
  enterProject({ 'damaged.jar': 'PK' });
  for (const [index, code] of ['old', 'old', 'new'].entries()) {
    commit('.', { 'classes/A.class': code, 'classes/pom.properties': `# ${index}` });
    git('.', 'archive', '--format=zip', `--output=${index}.jar`, 'HEAD', 'classes');
  }
  const others = ['1.jar', '2.jar', 'damaged.jar'];
  expect(others.map((file) => isSameCode(buildOf('0.jar'), buildOf(file)))).toEqual([true, false, false]);
});
