import { expect, test } from 'vitest';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { checkSettingValues, describeSetting, parseSetting } from './check-settings.ts';

const SPEC = {
  fanout: { default: 3, unit: 'members', doc: '', source: 'own', min: 1, max: 10, integer: true },
  share: { default: 0.5, unit: 'probability', doc: '', source: 'own', min: 0 },
  mode: { default: 'push', unit: 'mode', doc: '', source: 'own', values: ['push', 'pull'] },
  blind: { default: false, unit: 'flag', doc: '', source: 'own' },
};
const VALID = { fanout: 3, share: 0.5, mode: 'push', blind: false };

test('accepts complete settings that are in range', () => {
  expect(() => checkSettingValues(SPEC, VALID, 's')).not.toThrow();
});

const INVALID: readonly (readonly [values: Parameters<typeof checkSettingValues>[1], mentions: readonly string[]])[] = [
  [{ ...VALID, fanout: 0 }, ['s.fanout', '10']],
  [{ ...VALID, fanout: 2.5 }, ['s.fanout', '2.5']],
  [{ ...VALID, fanout: '3' }, ['s.fanout', '"3"']],
  [{ ...VALID, share: Number.NaN }, ['s.share']],
  [{ ...VALID, mode: 'shove' }, ['s.mode', 'push, pull']],
  [{ ...VALID, blind: 'no' }, ['s.blind', 'true', 'false']],
  [{ ...VALID, speed: 1 }, ['speed', 'fanout, share, mode, blind']],
  [{ fanout: 3 }, ['share', '0.5']],
  [JSON.parse('{"fanout":3,"share":0.5,"mode":"push","blind":false,"__proto__":1}'), ['__proto__']],
];

test.each(INVALID)('rejects %j', (values, mentions) => {
  userErrorMessage(() => checkSettingValues(SPEC, values, 's'), ...mentions);
});

test('messages for invalid settings', () => {
  expect(
    INVALID.map(([values]) => userErrorMessage(() => checkSettingValues(SPEC, values, 's'))),
  ).toMatchInlineSnapshot(`
    [
      "s.fanout is out of range (given: 0); expected an integer from 1 to 10 (members)",
      "s.fanout is out of range (given: 2.5); expected an integer from 1 to 10 (members)",
      "s.fanout is out of range (given: "3"); expected an integer from 1 to 10 (members)",
      "s.share is out of range (given: null); expected a number of at least 0 (probability)",
      "s.mode is out of range (given: "shove"); expected one of push, pull",
      "s.blind is out of range (given: "no"); expected true or false",
      "s has an unknown setting (given: speed); valid settings: fanout, share, mode, blind",
      "s is missing the setting share; add it; its default is 0.5",
      "s has an unknown setting (given: __proto__); valid settings: fanout, share, mode, blind",
    ]
  `);
});

test("parses text into a value of the setting's type", () => {
  expect(parseSetting(SPEC.fanout, '4', 'x')).toBe(4);
  expect(parseSetting(SPEC.mode, 'pull', 'x')).toBe('pull');
  expect(parseSetting(SPEC.blind, 'true', 'x')).toBe(true);
  expect(userErrorMessage(() => parseSetting(SPEC.fanout, '1e1', 'x'), '1e1')).toMatchInlineSnapshot(
    `"x is out of range (given: 1e1); expected an integer from 1 to 10 (members)"`,
  );
  expect(describeSetting(SPEC.share)).toMatchInlineSnapshot(`"a number of at least 0 (probability)"`);
});
