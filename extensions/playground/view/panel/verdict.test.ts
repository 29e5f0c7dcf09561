import { expect, it } from 'vitest';
import { simulate } from '../../simulate.ts';
import { readLink } from '../link.ts';
import type { RecordedVerdict, Recording } from '../recording.ts';
import { anomalyTexts } from './verdict.ts';

function anomaliesIn(link: string): readonly string[] {
  const run: Recording = simulate(readLink(link).scenario);
  return anomalyTexts(run, run.analysis as RecordedVerdict);
}

it("lists lasting false positives first, although a Byzantine member is outside SWIM's fault model", () => {
  const [first] = anomaliesIn('#scene=death&do=lie:2500-:2');
  expect(first).toMatch(/^n\d/);
  expect(first).toMatchInlineSnapshot(`"n1, n4, n6 are running but marked dead at the end"`);
});

it('lists no anomalies if the cluster has recovered by the end', () => {
  expect(anomaliesIn('#scene=split')).toEqual([]);
});
