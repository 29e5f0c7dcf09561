import { expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import {
  forClient,
  type MaelstromBody,
  type MaelstromMessage,
  readMessage,
  withShiftedNumbers,
  writeMessage,
} from './messages.ts';
import { createServices } from './services.ts';

const bodyOf = (json: string) => (readMessage(`{"src":"n1","dest":"n2","body":${json}}`) as MaelstromMessage).body;
const textOf = (body: MaelstromBody) => writeMessage(1, { src: 'n1', dest: 'n2', body });

it.each([
  ['7', 7],
  ['1152921504606846977', '1152921504606846977'],
  ['["n1",1152921504606846978]', ['n1', '1152921504606846978']],
])('keeps the generated id %s exact', (json, id) => {
  expect(forClient(bodyOf(`{"type":"generate_ok","id":${json}}`)).id).toEqual(id);
});

it('passes numbers on as they were written', () => {
  const json = '{"id":7542844665238650881,"others":[1.0,-0,1e400,0.12345678901234567890]}';
  expect(textOf(bodyOf(json))).toContain(json);
});

it('forges large numbers too', () => {
  expect(textOf(withShiftedNumbers(bodyOf('{"id":7542844665238650881}')))).toContain('{"id":7542844665239650881}');
});

it('keeps neighbouring 64-bit keys and values apart in a key-value service', () => {
  const service = createServices(split('1', 'services')).get('lin-kv');
  const ask = (json: string) =>
    textOf(service?.handle({ request: bodyOf(json), client: 'n1', isReading: false }) ?? {});
  const [a, b] = [2n ** 60n, 2n ** 60n + 1n];
  ask(`{"type":"write","key":${a},"value":[${b},1.50]}`);
  expect(ask(`{"type":"read","key":${a}}`)).toContain(`"value":[${b},1.50]`);
  expect(ask(`{"type":"read","key":${b}}`)).toContain('key does not exist');
  expect(ask(`{"type":"cas","key":${a},"from":[${a},1.5],"to":0}`)).toContain(`but had [${b},1.5]`);
  expect(ask(`{"type":"cas","key":${a},"from":[${b},1.5],"to":0}`)).toContain('cas_ok');
});
