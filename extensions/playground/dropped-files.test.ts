import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { rejectionOf } from '../../harness/cli/wording.testkit.ts';
import { playFiles } from './dropped-files.ts';

const fileOf = (name: string, run = 'run-serf'): string =>
  readFileSync(new URL(`../../harness/test/compat/f8a873a/${run}/${name}`, import.meta.url), 'utf8');
const [history, plan, verdict] = [fileOf('history.jsonl'), fileOf('plan.json'), fileOf('verdict.json')];
const play = (...files: (string | Uint8Array<ArrayBuffer>)[]) => playFiles(files.map((file) => new Blob([file])));

it('gives the same playback regardless of byte-order mark, encoding and line endings', async () => {
  const all = [verdict, history, plan];
  const baseline = await play(...all);
  expect(baseline.faults).toMatchObject([{ kind: 'kill', members: [0] }]);
  expect(baseline.analysis?.properties.length).toBeGreaterThan(3);
  const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');
  const encoders = [
    (text: string) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
    utf16,
    (text: string) => utf16(text).swap16(),
  ];
  for (const encode of encoders) expect(await play(...all.map((text) => encode(text)))).toEqual(baseline);
});

it('explains in one sentence why files cannot be played', async () => {
  const [header = ''] = history.split('\n');
  const cases: Record<string, string[]> = {
    'not a history': ['hello', ''],
    'header only': [`${header}\n`],
    'truncated line': [`${header}\n{"type"\n`],
    'null line': [`${header}\nnull\n`],
    'invalid time': [`${header}\n{"type":"member","time":"soon"}\n`],
    'unknown version': [`${header.replace(/"version":\d+/, '"version":9')}\n`],
    'truncated plan': [history, plan.slice(0, 200)],
    'empty plan': [history, '{"format":"hearsay-plan"}'],
    'foreign plan': [history, plan.replaceAll('"n2"', '"m2"')],
    'foreign verdict': [history, fileOf('verdict.json', 'run-sim')],
  };
  const errors: Record<string, string> = {};
  for (const [name, files] of Object.entries(cases)) errors[name] = await rejectionOf(play(...files));
  expect(errors).toMatchInlineSnapshot(`
    {
      "empty plan": "Error: This plan.json is invalid, or belongs to a different run.",
      "foreign plan": "Error: This plan.json is invalid, or belongs to a different run.",
      "foreign verdict": "Error: This verdict.json belongs to a different history.",
      "header only": "Error: Fewer than two members start in this history: there is nothing to play.",
      "invalid time": "Error: Line 2 of the history is invalid.",
      "not a history": "Error: No history found. Choose history.jsonl from the run’s directory.",
      "null line": "Error: Line 2 of the history is invalid.",
      "truncated line": "Error: Line 2 of the history is invalid.",
      "truncated plan": "Error: This plan.json is invalid.",
      "unknown version": "Error: This history is from another version of hearsay, and its format is not supported.",
    }
  `);
  const huge = Object.defineProperty(new Blob([history]), 'size', { value: 3e9 });
  await expect(playFiles([huge])).rejects.toThrowErrorMatchingInlineSnapshot(
    `[Error: This page opens files of at most 200 MB. Try: hearsay play RUN]`,
  );
});
