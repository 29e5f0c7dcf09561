/** Makes a dump of goroutines readable. On SIGABRT, Go prints each one with its registers and the runtime's frames. */

const HEADER = /^goroutine \d+ .*?\[([^,\]]+).*\]:$/;

/** Returns the calls and their places. Undefined for a goroutine of the runtime itself. */
function framesOf(lines: readonly string[]): string | undefined {
  const frames = lines.flatMap((call, index) => {
    const place = /^\t(.+:\d+)/.exec(lines[index + 1] ?? '')?.[1];
    if (place === undefined || /^(created by )?runtime\./.test(call)) return [];
    return `${call.replace(/\([^()]*\)$| in goroutine \d+$/, '')}\n\t${place}`;
  });
  return frames.length === 0 ? undefined : frames.join('\n');
}

/** Lists equal stacks once, the most frequent first. The rest of the text, such as other runtimes' stacks, follows. */
export function groupGoroutines(dump: string): string {
  const counts = new Map<string, number>();
  const rest: string[] = [];
  for (const block of dump.split('\n\n')) {
    const [header = '', ...lines] = block.split('\n');
    const state = HEADER.exec(header)?.[1];
    if (state === undefined) rest.push(block);
    const frames = state && framesOf(lines);
    if (frames) counts.set(`[${state}]:\n${frames}`, (counts.get(`[${state}]:\n${frames}`) ?? 0) + 1);
  }
  const groups = [...counts].sort(([, a], [, b]) => b - a);
  return [...groups.map(([stack, count]) => `${count} goroutine${count === 1 ? '' : 's'} ${stack}`), ...rest].join(
    '\n\n',
  );
}
