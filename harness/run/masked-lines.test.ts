import { afterEach, expect, test } from 'vitest';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { addSecrets } from '../../util/mask.ts';
import { withMasks } from './masked-lines.ts';

afterEach(() => void Reflect.deleteProperty(globalThis, 'hearsaySecrets'));

function recorded(secret: string, lines: readonly object[]): HistoryLine[] {
  addSecrets({ TOKEN: secret });
  const plan = { members: [{ name: 'Shop-01' }], channels: [], faults: [] } as unknown as Plan;
  const all: HistoryLine[] = [];
  (lines as HistoryLine[]).forEach(withMasks(plan, (line) => all.push(line)));
  return all;
}

test('what a member reports is masked, and what it read stays distinct from what was written', () => {
  const linesWith = (text: string) => [
    { type: 'invoke', value: 'n1#100' },
    { type: 'ok', value: { value: `n1#100${text}` } },
    { type: 'view', view: { [text]: [1, null, text] } },
    { type: 'observe', kind: 'status', subject: text },
    { type: 'observe', kind: 'refusal', error: `denied: ${text}` },
    { type: 'member', reason: `unexpected: deadlock: ${text}` },
    { type: 'process', event: 'state', log: [text] },
  ];
  expect(recorded('Zr4-kq9!xT', linesWith('Zr4-kq9!xT'))).toEqual(linesWith('[masked:TOKEN]'));
});

test.each(['n1#100', 'Shop-01', 'withinMs', 'weakly-', 'preload12', '0007@n1', 'unexpected:', 'n100/1'])(
  'the secret %s changes nothing that checkers compare',
  (secret) => {
    const lines = [
      { type: 'invoke', value: { value: 'n1#100' } },
      { type: 'observe', kind: 'deliver', origin: 'Shop-01', value: 'n1#100', withinMs: 1 },
      { type: 'observe', kind: 'lifecycle', status: 'weakly-up' },
      { type: 'observe', kind: 'apply', version: '0007@n1' },
      { type: 'view', view: { preload12: ['n1#100', '0007@n1'], alive: ['n100/1'] } },
      { type: 'member', reason: 'unexpected: exit code 1' },
    ];
    expect(recorded(secret, lines)).toEqual(lines);
  },
);
