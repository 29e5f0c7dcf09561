/** The screen of a gate as a comment on a pull request. */
import { code, documentOf, list, table, text } from '../../../../reports/markdown/layout.ts';
import { emojiOf } from '../../../../reports/terminal/layout.ts';
import type { Item } from './item.ts';
import { hiddenText, type Screen, type Section, titledSections } from './model.ts';

function itemText({ status, text: title, details, command }: Item): string {
  const isCause = status !== 'allowed' && status !== 'unchecked';
  return [
    `${status === 'unchecked' ? '' : `${emojiOf(status)} `}${isCause ? `**${text(title)}**` : text(title)}`,
    ...details.map((line) => (line.startsWith('| ') ? code(line.slice(2)) : text(line))),
    ...(command ? [`${command.label}: ${code(command.text)}`] : []),
  ].join('\n  - ');
}

const listOf = (section: Section): string =>
  list([...section.items.map(itemText), ...(section.hidden > 0 ? [`${hiddenText(section)} in the report`] : [])]);

export function screenMarkdown(screen: Screen): string {
  const { result, facts, causes, changed, metrics } = screen;
  const rows = metrics.rows.map((row) => ({ ...row, details: row.details?.map(text) ?? [] }));
  return documentOf(result, [
    text(facts),
    listOf(causes),
    changed ? `Changed: ${text(changed)}` : '',
    ...titledSections(screen).map((section) => `**${section.title}**\n${listOf(section)}`),
    table({ ...metrics, rows }, text),
  ]);
}
