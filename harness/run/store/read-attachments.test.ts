import { describe, expect, it } from 'vitest';
import { type KernelCounters, kernelCounters } from '../../../domain/model/recorded/counters.ts';
import type { ViolationMessages } from '../../../domain/model/recorded/run-attachments.ts';
import { UserError } from '../../../util/errors.ts';
import { parseCounters, parseMessages } from './read-attachments.ts';

const counters: KernelCounters = kernelCounters(
  new Map([['n1', { sent: { packets: 3, bytes: 300 }, received: { packets: 0, bytes: 0 } }]]),
);

describe('run attachments', () => {
  it('round-trip through JSON', async () => {
    expect(await parseCounters(JSON.stringify(counters), 'c')).toEqual(counters);
    expect(counters.members).toEqual([
      { member: 'n1', sent: { packets: 3, bytes: 300 }, received: { packets: 0, bytes: 0 } },
    ]);
  });

  it('messages are parsed in both the legacy array format and the current one', async () => {
    const ends = { from: 'n0', to: 'n1' };
    const message = { ...ends, channel: 'node', kind: 'gossip', sentAt: 5, deliveredAt: [] };
    expect(await parseMessages(JSON.stringify([message]), 'm')).toEqual({ messages: [message] });
    const sendings = [{ ...ends, sent: 1, arrived: 0, firstAt: 5, lastAt: 5 }];
    const current: ViolationMessages = { messages: [message], trace: { value: 3, isRead: true, sendings } };
    expect(await parseMessages(JSON.stringify(current), 'm')).toEqual(current);
    await expect(parseMessages(JSON.stringify({ ...current, more: 1 }), 'run/messages.json')).rejects.toThrow('more');
  });

  const MALFORMED: readonly (readonly [name: string, content: unknown, mentions: string])[] = [
    ['not JSON', 'now {', 'JSON'],
    ['another format', { ...counters, format: 'x' }, 'format'],
    ['a version of later', { ...counters, version: 2 }, 'version'],
    [
      'a text for a number',
      JSON.stringify(counters).replace('"packets":3', '"packets":"3"'),
      'members[0].sent.packets',
    ],
    ['a number that is none', JSON.stringify(counters).replace('"packets":3', '"packets":1e999'), 'packets'],
    ['a key too much', { ...counters, more: 1 }, 'more'],
    ['nothing in it', '', 'JSON'],
    ['a list', [], 'run/counters.json'],
  ];

  async function messageFor(content: unknown): Promise<string> {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    const error: unknown = await parseCounters(text, 'run/counters.json').catch((caught: unknown) => caught);
    if (!(error instanceof UserError)) throw new Error(`no UserError: ${String(error)}`);
    return error.message;
  }

  it.each(MALFORMED)('are rejected with a one-line error and a hint: %s', async (_name, content, expectedText) => {
    const message = await messageFor(content);
    expect(message).toContain('run/counters.json');
    expect(message).toContain(expectedText);
    expect(message).not.toContain('\n');
  });

  it('are rejected with these messages', async () => {
    expect(await Promise.all(MALFORMED.map(([, content]) => messageFor(content)))).toMatchInlineSnapshot(`
      [
        "run/counters.json is not JSON (given: now {); restore the original file, or remove it to build the report without it",
        "run/counters.json: format is invalid (given: Invalid input: expected "hearsay-counters"); restore the original file, or remove it to build the report without it",
        "run/counters.json: version is invalid (given: Invalid input: expected 1); restore the original file, or remove it to build the report without it",
        "run/counters.json: members[0].sent.packets is invalid (given: Invalid input: expected number, received string); restore the original file, or remove it to build the report without it",
        "run/counters.json: members[0].sent.packets is invalid (given: Invalid input: expected number, received Infinity); restore the original file, or remove it to build the report without it",
        "run/counters.json: the top level is invalid (given: Unrecognized key: "more"); restore the original file, or remove it to build the report without it",
        "run/counters.json is not JSON (given: nothing); restore the original file, or remove it to build the report without it",
        "run/counters.json: the top level is invalid (given: Invalid input: expected object, received array); restore the original file, or remove it to build the report without it",
      ]
    `);
  });
});
