import { expect, it } from 'vitest';
import { failureSignature } from './failure-signature.ts';

const shape = (summary: string): string => failureSignature({ reason: '', witness: { summary, lines: [] } });

it('is equal for failures that differ only in names, numbers and list lengths', () => {
  const one = shape(
    'n5 went from suspect (life 1, incarnation 0) to alive (life 1, incarnation 0) about n1 at 0.911 s: no',
  );
  const two = shape(
    'n2 went from suspect (life 3, incarnation 12) to alive (life 3, incarnation 1) about n7 at 12 s: no',
  );
  expect(one).toBe(two);
  expect(shape('n1/1 and n2/1 differ')).toBe(shape('n4/2, n5/1 and n6/1 differ'));
  expect(shape('n1 holds "a" twice')).toBe(shape('n3 holds "b c" twice'));
});

it('distinguishes different failures', () => {
  expect(shape('n5 delivered "x" twice')).not.toBe(shape('n5 never delivered "x"'));
  const logged = (error: string) => shape(`n1 crashed at 4.0 s: exit code 1; log: level=error err="${error}"`);
  expect(logged('failed to join')).not.toBe(logged('failed to pick tokens'));
  expect(logged('no route to n2')).toBe(logged('no route to n3'));
  const died = 'n1 crashed at 4.0 s. By 9.1 s all others had to detect it; ';
  expect(shape(`${died}none ever did.`)).not.toBe(shape(`${died}n2 did so only at 9.3 s.`));
});

it('falls back to the reason if there is no witness', () => {
  expect(failureSignature({ reason: '3 of 4 are wrong' })).toBe('# of # are wrong');
});
