/** The manual's tables of steps, and of what each backend supports. */
import { test } from 'vitest';
import { CAPABILITIES, type Capability } from '../../../nemesis/contract/capabilities.ts';
import { MODIFIERS, STEP_KINDS } from '../../app/options/steps/step-kinds.ts';
import { backendSupport, type SubjectKind } from '../../clusters/capabilities.ts';
import { code, expectGenerated, table } from './generated.testkit.ts';

test('the manual lists every step and its keys', async () => {
  const steps = [...STEP_KINDS].map(([name, { summary, keys }]) => [code(name), summary, keys.map(code).join(', ')]);
  const keys = Object.entries(MODIFIERS).map(([key, meaning]) => [code(key), meaning]);
  await expectGenerated('docs/reference/steps.md', {
    steps: table(['step', 'effect', 'keys'], steps),
    keys: table(['key', 'meaning'], keys),
  });
});

test('the manual says what each backend supports', async () => {
  const supporting = (need: Capability, ...kinds: SubjectKind[]): string =>
    (['sim', 'local', 'netns', 'docker', 'kubernetes'] as const)
      .filter((backend) => kinds.some((kind) => backendSupport(backend, kind)(need) === undefined))
      .join(', ');
  const rows = (Object.keys(CAPABILITIES) as Capability[]).map((need) => [
    CAPABILITIES[need],
    supporting(need, 'protocols'),
    supporting(need, 'system', 'image'),
    supporting(need, 'attached'),
  ]);
  await expectGenerated('docs/reference/backends.md', {
    support: table(['feature', 'for protocols', 'for a system', 'with `--attach`'], rows),
  });
});
