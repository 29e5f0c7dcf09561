/** The stacks, threads and sockets that were taken before the teardown. */
import { parseDiagnostics } from '../../domain/model/recorded/diagnostics.ts';
import { html, type Markup } from '../html.ts';
import type { ReportModel } from '../report-model.ts';

/** Characters of all texts together. */
const MAX_LENGTH = 400_000;
const MAX_SECTIONS = 100;

export function diagnosticsSection({ attachments, timeline }: ReportModel): Markup | undefined {
  const sections = parseDiagnostics(attachments?.diagnostics ?? '').slice(0, MAX_SECTIONS);
  if (sections.length === 0) return undefined;
  const lengths = sections.map(({ text }) => text.length).sort((a, b) => a - b);
  // Short texts leave their share to the long ones.
  const limit = lengths.reduce(
    ([left = 0, share = 0], length, index) => {
      const fair = left / (lengths.length - index);
      return [left - Math.min(length, fair), Math.max(share, fair)];
    },
    [MAX_LENGTH, 0],
  )[1];
  const folds = sections.map(({ member, title, text }) => {
    const isHung = timeline.silences.has(member);
    const lines = text.slice(0, limit).replaceAll('\t', '    ').split('\n');
    const rest = text.length > (limit ?? 0) && html`<p class="note">The file has the rest.</p>`;
    return html`<details${isHung && /stack/i.test(title) && html` open=""`}><summary>${member}${isHung && ' (running, not responding)'}: ${title}</summary><pre tabindex="0">${lines.map((line) => html`${line}\n`)}</pre>${rest}</details>`;
  });
  return html`<section id="diagnostics"><h2>Stacks and sockets</h2><p class="note">Taken after the last observation, and also in <a href="diagnostics.txt">diagnostics.txt</a>.</p>${folds}</section>`;
}
