import { distribution, type MetricSpec } from '../declaration.ts';

export const ADAPTATION_METRICS: readonly MetricSpec[] = (
  [
    ['push_probability', 'push probability', 'share', 'pushProbability', 'probability that it pushes in a round'],
    ['pull_probability', 'pull probability', 'share', 'pullProbability', 'probability that it pulls in a round'],
    ['adapted_fanout', 'fanout', 'count', 'fanout', 'number of peers that it contacts in a round'],
    ['usefulness', 'exchange usefulness', 'ratio', 'usefulness', 'mean usefulness of its recent exchanges'],
  ] as const
).map(([name, title, unit, field, what]) =>
  distribution(name, unit, ['channel'], {
    title,
    doc: `Each time a member of an adaptive protocol changes its parameters: the ${what}.`,
    sample: `the \`${field}\` of each \`adapt\` observation in the run, not weighted by how long it applied`,
    resolution: { text: 'three decimals' },
  }),
);
