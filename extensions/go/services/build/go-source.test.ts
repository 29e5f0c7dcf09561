import { expect, it } from 'vitest';
import { resolveGoSource } from './go-source.ts';

const FILE = '/project/tests/mine.mjs';

it('resolves paths against the declaration, and leaves a published package as it is', () => {
  expect(resolveGoSource('../cmd@2', FILE)).toEqual({ package: '/project/cmd@2' });
  const published = { package: 'example.test/app/cmd@v1.2.3', tags: ['purego'] };
  expect(resolveGoSource({ ...published, glue: 'glue.go' }, FILE)).toEqual({
    ...published,
    glue: '/project/tests/glue.go',
  });
});

it.each([
  [true, /^go must be a directory or import\/path@version/],
  [{ glue: 'glue.go' }, /^go.package must be/],
  [{ package: '.', pathces: {} }, /unknown field \(given: pathces\); did you mean patches\?/],
  [{ package: '.', glue: './glue' }, /^go.glue must be the path of a .go file/],
  [{ package: '.', tags: 'purego' }, /^go.tags must be a list/],
  [{ package: '.', files: { '../outside.go': '' } }, /^go.files must be .* within the module/],
  [{ package: '.', patches: { 'example.test/dep': { 'a.go': ['old', 'new'] } } }, /^go.patches must be/],
])('rejects %j', (go, message) => {
  expect(() => resolveGoSource(go, FILE)).toThrow(message);
});
