/** The screen of a gate in a terminal. */
import { join } from 'node:path';
import {
  markOf,
  paintMark,
  type Terminal,
  tableLines,
  wrap,
  wrapCommand,
} from '../../../../reports/terminal/layout.ts';
import { closingLines } from '../../../../reports/terminal/sections.ts';
import { FILES } from '../../../run/store/store.ts';
import type { Item } from './item.ts';
import { hiddenText, type Screen, type Section, titledSections } from './model.ts';

const HEADLINES = {
  valid: ['valid', 'The gate passed'],
  invalid: ['invalid', 'The gate failed'],
  failed: ['invalid', 'The gate failed'],
  unknown: ['unknown', 'The gate is undecided, and does not pass'],
} as const;

function itemLines({ status, text, details, command, report }: Item, indent: string, terminal: Terminal, dir: string) {
  const [first = '', ...rest] = wrap(`${indent}${markOf(status)} `, text, terminal);
  const inner = `${indent}    `;
  return [
    paintMark(first, status, terminal),
    ...rest,
    ...details.flatMap((line) => wrap(inner, line, terminal, inner.length + 2)),
    ...(command?.label === 'go on' && report ? wrapCommand(`${inner}run     `, join(dir, report), terminal) : []),
    ...(command ? wrapCommand(inner + command.label.padEnd(8), command.text, terminal) : []),
  ];
}

/** `dir` is the gate's directory. */
export function screenSections(screen: Screen, terminal: Terminal, dir: string): string[][] {
  const { result, facts, causes, changed, metrics } = screen;
  const [status, headline] = HEADLINES[result.word];
  const linesOf = (section: Section, indent: string): string[] => [
    ...section.items.flatMap((item) => itemLines(item, indent, terminal, dir)),
    ...(section.hidden > 0 ? [`${indent}${hiddenText(section)} (--verbose)`] : []),
  ];
  const [first = '', ...rest] = wrap(`${markOf(status)} `, `${headline}: ${facts}`, terminal);
  return [
    [paintMark(first, status, terminal), ...rest],
    [...linesOf(causes, ''), ...(changed ? wrap('Changed: ', changed, terminal) : [])],
    titledSections(screen).flatMap((section) => [terminal.paint('bold', section.title), ...linesOf(section, '  ')]),
    metrics.rows.length === 0 ? [] : tableLines(metrics, terminal),
    closingLines([{ label: 'report', text: join(dir, FILES.report) }], result, terminal),
  ].filter(({ length }) => length > 0);
}
