/** The screen of a gate at the top of its page. */
import { html, htmlTable, type Markup, noBreakUnits } from '../../../../reports/html.ts';
import { resultHeader } from '../../../../reports/sections/overview.ts';
import { mark } from '../../../../reports/sections/summary-tables.ts';
import type { Table } from '../../../../reports/table.ts';
import type { Item } from './item.ts';
import { hiddenText, type Screen, type Section, titledSections } from './model.ts';

/** The id of the part of the page that has everything. */
export const ALL_FINDINGS = 'findings';

function itemOf({ status, text, details, command, report }: Item): Markup {
  const lines = [
    ...details.map((line) => (line.startsWith('| ') ? html`<code>${line.slice(2)}</code>` : noBreakUnits(line))),
    ...(command ? [html`${command.label}: <code>${command.text}</code>`] : []),
  ];
  return html`<li class="${status}">${mark(status)} <span>${noBreakUnits(text)}</span>${report && html` <a href="${report}">report</a>`}${lines.map((line) => html`<p class="witness">${line}</p>`)}</li>`;
}

const listOf = (section: Section, className: string): Markup | false =>
  section.items.length + section.hidden > 0 &&
  html`<ul class="${className}">${section.items.map(itemOf)}${section.hidden > 0 && html`<li><a href="#${ALL_FINDINGS}">${hiddenText(section)}</a></li>`}</ul>`;

const htmlMetrics = ({ title, columns, rows }: Table): Markup | false =>
  rows.length > 0 &&
  htmlTable(
    {
      title,
      columns,
      rows: rows.map(({ status = 'unknown', title, cells, details = [] }) => ({
        title: html`${mark(status)} ${title}${details.map((line) => html`<small>${line}</small>`)}`,
        cells,
      })),
    },
    'metrics',
  );

export function screenHeader(screen: Screen): Markup {
  const { result, facts, causes, changed, metrics } = screen;
  const sections = titledSections(screen).map((each) => html`<h2>${each.title}</h2>${listOf(each, 'plain')}`);
  // The sections say what the longer reason would.
  const reason = result.line.slice(`${result.word}: `.length);
  return resultHeader(
    // Amber would make a pass look like an undecided gate.
    { word: result.word, exitCode: result.exitCode, line: result.line, reason },
    [facts],
    [],
    html`<div class="screen">${listOf(causes, 'findings')}${changed && html`<p class="note">Changed: ${changed}</p>`}${sections}${htmlMetrics(metrics)}</div>`,
  );
}
