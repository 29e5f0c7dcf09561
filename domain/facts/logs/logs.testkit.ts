/** Test support: makes the logs of a run from text. */

import { hash32 } from '../../../util/rng.ts';
import type { RunLogs } from '../../model/recorded/run-logs.ts';
import { MemberLogs } from './member-logs.ts';

export function logsOf(texts: Readonly<Record<string, string>>): RunLogs {
  const logs = new MemberLogs();
  for (const [member, text] of Object.entries(texts)) logs.write(member, text);
  return logs.snapshot();
}

/** It has no digit, so nothing shows that it is a value. */
export const randomWord = (index: number): string =>
  String(hash32('word', index)).replace(/\d/g, (digit) => 'klmnpqrstv'.charAt(Number(digit)));
