/** Reads a stored run for playback. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../harness/app/execution/files.ts';
import { checkRunDirectory } from '../../harness/app/execution/stored-run.ts';
import { readHistory } from '../../harness/run/store/history-file.ts';
import { FILES } from '../../harness/run/store/store.ts';
import { UserError } from '../../util/errors.ts';
import { formatNumber } from '../../util/format.ts';
import { MAX_LINES } from './dropped-files.ts';
import { MAX_MEMBERS } from './view/link.ts';
import { namesIn, PlaybackLineFilter, type StoredPlayback } from './view/stored-run.ts';

/**
 * Throws a UserError if `dir` is not a run, or its history is corrupt or too large. A truncated history is accepted.
 */
export function readRun(dir: string): StoredPlayback {
  checkRunDirectory(dir);
  const filter = new PlaybackLineFilter(MAX_LINES);
  readHistory(join(dir, FILES.history), (line) => filter.add(line), { partial: true });
  const { lines } = filter;
  if (filter.isTruncated || namesIn(lines).length > MAX_MEMBERS) {
    const limits = `${formatNumber(MAX_MEMBERS)} members and ${formatNumber(MAX_LINES)} view changes`;
    throw new UserError(`the page plays at most ${limits}`, dir, `open the run's ${FILES.report}`);
  }
  const read = <T>(file: string): T => {
    const path = join(dir, file);
    try {
      return JSON.parse(readText(path, `the run's ${file}`));
    } catch (error) {
      if (error instanceof UserError) throw error;
      throw new UserError(`the run's ${file} is not JSON`, path, 'use an unmodified run directory');
    }
  };
  const hasVerdict = existsSync(join(dir, FILES.verdict));
  return { lines, plan: read(FILES.plan), ...(hasVerdict ? { verdict: read(FILES.verdict) } : {}) };
}
