/** What it costs to mask a member's log. */
import { scanForKeys } from '../../harness/app/secrets/key-scanner.ts';
import { addSecret, quoteOutput, useKeyScanner } from '../../util/mask.ts';

const SECRETS = 50;
/** About what is copied of a busy log at a time. */
const LINES_PER_CHUNK = 400;

const lineOf = (index: number): string =>
  JSON.stringify({
    time: new Date(1e12 + 37 * index).toISOString(),
    level: 'info',
    message: `pushed ${index % 97} entries to 10.0.${index % 7}.${index % 251}:7946`,
    request: (index * 2_654_435_761).toString(16),
  });

function cpuUsOf(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

/** Returns the CPU time of masking JSON lines, relative to that of writing them, as a member does. */
export async function maskingRatio(isTiny: boolean): Promise<number> {
  useKeyScanner(scanForKeys);
  for (let index = 0; index < SECRETS; index++) addSecret(`SERVICE_${index}_TOKEN`, `made-up-${index}-zq81xk`);
  const chunks: string[] = [];
  const writingUs = cpuUsOf(() => {
    for (let first = 0; first < (isTiny ? 4000 : 400_000); first += LINES_PER_CHUNK)
      chunks.push(Array.from({ length: LINES_PER_CHUNK }, (_, index) => lineOf(first + index)).join('\n'));
  });
  return cpuUsOf(() => chunks.forEach((chunk) => void quoteOutput(chunk))) / writingUs;
}
