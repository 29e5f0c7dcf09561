/** Spells out a metric's declaration, for `hearsay list` and for the reference page. */
import type { MetricSpec, ScopeKind } from './declaration.ts';

/** How each kind of scope is written before a key. */
export const SCOPE_FORMS: Readonly<Record<ScopeKind, { readonly form: string; readonly selects: string }>> = {
  channel: { form: 'PROTOCOL/', selects: 'one protocol' },
  kind: { form: 'PROTOCOL.KIND/', selects: 'one kind of message of a protocol' },
  workload: { form: 'WORKLOAD/', selects: 'the operations of one workload' },
  during: { form: 'during:FAULT/', selects: 'what began during a fault of that type' },
  after: {
    form: 'after:FAULT/, after:load/',
    selects: 'what began at the end of a fault of that type, or of the load',
  },
  step: { form: 'after:STEP/', selects: 'the time after the step with `as: STEP`, and what began in it' },
  group: { form: 'group:NAME/', selects: "the members of one of the adapter's groups" },
  phase: { form: 'idle/, load/', selects: 'the time without faults: without client operations, or with them' },
};

const UNITS: Partial<Record<MetricSpec['unit'], string>> = {
  share: 'fraction (0 to 1, or %)',
  '1/s': 'per second',
  '1/h': 'per hour',
};

/** Returns the parts of a declaration that follow its title and its sentence, as labelled phrases. */
export function metricFields(spec: MetricSpec): (readonly [label: string, text: string])[] {
  const { name, unit, shape, scopes, sample, clock, resolution, compared } = spec;
  const fields = [
    ['unit', `${UNITS[unit] ?? unit}; ${shape === 'distribution' ? 'a distribution' : 'one number'}`],
    [shape === 'distribution' ? 'one sample' : 'counted', sample],
    ['from', clock?.from],
    ['until', clock?.until],
    ['if it never completes', clock?.never],
    ['resolution', resolution.text],
    ['scopes', scopes.map((scope) => SCOPE_FORMS[scope].form).join(', ')],
    ['compared by', compared?.map(({ statistic }) => (statistic ? `${name}.${statistic}` : name)).join(', ')],
  ] as const;
  return fields.flatMap(([label, text]) => (text ? [[label, text] as const] : []));
}
