import { expect, it } from 'vitest';
import { propertyHighlights } from './highlights.ts';
import { withMainProperties } from './main-properties.ts';
import type { PropertyRow } from './model.ts';
import { propertyGroups } from './properties.ts';

const row = (name: string, status: PropertyRow['status'], reason = ''): PropertyRow => ({
  name,
  status,
  reason,
  protocol: 'p',
  isNotable: false,
});

it('shows every main property beside a violation, and why it was not checked', () => {
  const why = 'no running member was suspected in this run';
  const rows = withMainProperties([row('no-crash', 'invalid'), row('refutation', 'unchecked', why)], { workloads: [] });
  expect(
    propertyHighlights(rows).map(({ title, value, detail }) => `${title}: ${value}, ${detail}`),
  ).toMatchInlineSnapshot(`
    [
      "no-crash: violated, in p",
      "convergence: not checked, not claimed",
      "refutation: not checked, no running member was suspected in this run",
      "broadcast-safety: not checked, no broadcast planned",
    ]
  `);
  expect(propertyGroups(rows).at(-1)?.names).toContain(`refutation (${why})`);
});
