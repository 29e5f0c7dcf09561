/** A sequencer whose adapter declares `broadcast: 'total-order'`. */
// @module-tag slow
import { describe, it } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from './adoption.testkit.ts';

const skipReason = await whySystemCannotRun('node', 'install Node');
const nemesis = useNemesis();
const FAULTS = ['--kill', 'n3', '--partition', 'n2'];
/** All clusters at once would overload a small machine. */
const SEQUENTIAL = { concurrent: false };

async function run(client: string, flaw: string, faults: readonly string[]) {
  const settings = ['--set', `sequencer.client=${client}`, '--set', `sequencer.flaw=${flaw}`];
  const { code, output, verdict } = await nemesis('sequencer-adapter.mjs', '--time', '8s', ...settings, ...faults);
  const { properties } = verdict();
  const held = properties.filter((each) => each.verdict === 'valid').map(({ name }) => name);
  const found = properties.flatMap(({ name, forms = [] }) => forms.map(({ form }) => `${name}/${form}`));
  return { code, output, held, found };
}

describe.skipIf(skipReason !== undefined).concurrent('a sequencer', () => {
  for (const client of ['poll', 'replay', 'resume'])
    it(`passes a kill and a partition (${client})`, SEQUENTIAL, async ({ expect }) => {
      const { code, output, held } = await run(client, 'none', FAULTS);
      expect(code, output).toBe(EXIT.ok);
      expect(held).toEqual(expect.arrayContaining(['delivery', 'broadcast-safety', 'total-order']));
    });

  it('shows a fork as such, and not as missing deliveries', async ({ expect }) => {
    const { code, output, found } = await run('poll', 'fork', ['--partition', 'n3']);
    expect(code, output).toBe(EXIT.invalid);
    expect(found).toContain('total-order/forked');
    expect(output).toMatch(/\| n3: .*\["n3:\d+"\]/);
    expect(output).not.toContain('never reached');
  });

  it('must deliver again after a twin that it does not tolerate', SEQUENTIAL, async ({ expect }) => {
    const withTwin = (flaw: string) =>
      nemesis(
        'reliable-sequencer-adapter.mjs',
        '--time',
        '8s',
        '--byzantine',
        'n2',
        '--members',
        '4',
        '--set',
        `sequencer.flaw=${flaw}`,
      );
    const [correct, halted] = [await withTwin('none'), await withTwin('halt')];
    expect(correct.code, correct.output).toBe(EXIT.ok);
    expect(halted.verdict().properties.find(({ name }) => name === 'coverage')?.verdict, halted.output).toBe('invalid');
  });

  for (const [flaw, client, faults, violation] of [
    ['reorder', 'replay', [], 'total-order/reordered'],
    ['rewrite', 'poll', [], 'total-order/reordered'],
    ['replay', 'replay', ['--kill', 'n3'], 'total-order/reordered'],
    ['duplicate', 'poll', [], 'broadcast-safety/duplicate'],
    ['loss', 'resume', [], 'total-order/skipped'],
  ] as const)
    it(`fails with the flaw ${flaw}`, SEQUENTIAL, async ({ expect }) => {
      const { code, output, found } = await run(client, flaw, faults);
      expect(code, output).toBe(EXIT.invalid);
      expect(found).toContain(violation);
    });
});
