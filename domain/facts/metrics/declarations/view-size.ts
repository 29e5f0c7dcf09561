import { type MetricSpec, number } from '../declaration.ts';

const RESOLUTION = { text: 'exact; real systems are polled every 100 ms' };

export const VIEW_SIZE_METRICS: readonly MetricSpec[] = [
  number('view_entries', 'count', ['channel'], {
    title: 'view size',
    doc: 'The most entries that a view had at any time, whatever their status.',
    sample:
      'the view of each process of a member that is not Byzantine. Its entries are those that the process has reported (`entry`, or else ' +
      '`lifecycle`) and not removed. Without such lines they are the member itself, and each other that it has reported (`status`, ' +
      '`recall`) or knew from a pre-formed start, and has not forgotten since (`forget`)',
    resolution: RESOLUTION,
  }),
  number('ghost_entries', 'count', ['channel'], {
    title: 'ghost entries',
    doc: 'The most entries of departed members and old incarnations in one view at the end.',
    sample:
      'the view (see view_entries) of each running member that is not Byzantine, when the last final reads begin: its entries other than ' +
      'those of the current life or id of a running member',
    resolution: RESOLUTION,
  }),
];
