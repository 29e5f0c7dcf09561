/** Checks stored runs again, and lists where their views differ from the oracle's. */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { recheckStoredRun } from '../harness/app/execution/stored-run.ts';
import { type CheckedRun, compare } from '../harness/test/views/compare.testkit.ts';

const { values, positionals } = parseArgs({ allowPositionals: true, options: { system: { type: 'string' } } });

for (const directory of positionals) {
  let channels: CheckedRun['channels'] = [];
  const { plan, verdict } = await recheckStoredRun(directory, {
    ...values,
    partial: false,
    write: false,
    slo: null,
    onChecked: (context) => {
      channels = context.channels;
    },
  });
  const texts = readFileSync(`${directory}/history.jsonl`, 'utf8').trimEnd().split('\n');
  const lines = texts.map((text) => JSON.parse(text));
  const { differences, compared } = compare({ ...verdict, plan, channels, lines });
  console.log([`${directory}: ${verdict.verdict}, ${compared} times agree`, ...differences].join('\n  '));
  if (differences.length > 0) process.exitCode = 1;
}
