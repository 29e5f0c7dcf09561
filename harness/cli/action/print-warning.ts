import { mask } from '../../../util/mask.ts';
import { writeUnescaped } from '../common/guard-output.ts';

/** Annotates the job. The runner decodes the escapes, so `text` cannot end the command and begin another. */
export function printWarning(text: string): void {
  writeUnescaped(process.stdout, `::warning::${mask(text).replace(/[%\r\n]/g, encodeURIComponent)}\n`);
}
