import { expect, it } from 'vitest';
import { distribution, number } from './declaration.ts';
import { metricFields } from './describe-metric.ts';

const DETAILS = { title: 'title', doc: 'Doc.', sample: 'an event', resolution: { text: 'exact' } };

it('describes a single number without the fields that it lacks', () => {
  expect(metricFields(number('n', 'share', [], { ...DETAILS, compared: [{ least: 1 }] }))).toEqual([
    ['unit', 'fraction (0 to 1, or %); one number'],
    ['counted', 'an event'],
    ['resolution', 'exact'],
    ['compared by', 'n'],
  ]);
});

it('describes a distribution with its clock, scopes and compared statistics', () => {
  const spec = distribution('t', 'ms', ['channel', 'during'], {
    ...DETAILS,
    clock: { from: 'the start', until: 'the end', never: 'censored' },
    compared: [
      { statistic: 'p50', least: 1 },
      { statistic: 'max', least: 1 },
    ],
  });
  expect(metricFields(spec)).toEqual([
    ['unit', 'ms; a distribution'],
    ['one sample', 'an event'],
    ['from', 'the start'],
    ['until', 'the end'],
    ['if it never completes', 'censored'],
    ['resolution', 'exact'],
    ['scopes', 'PROTOCOL/, during:FAULT/'],
    ['compared by', 't.p50, t.max'],
  ]);
});
