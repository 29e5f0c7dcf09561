import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { UserError } from '../../util/errors.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { canonicalSloName, parseSloFile } from './slo-file.ts';

const SCOPES = { workloads: ['register', 'broadcast'], channels: ['swim', 'rumor', 'anti-entropy', 'bracha'] };
const parse = (text: string) => parseSloFile(text, 'slo.yaml', SCOPES);

describe('an SLO file', () => {
  it('is parsed into metric, scope, statistic and threshold', () => {
    const slos = parse(
      [
        '# comment',
        'convergence_ms.p99: "< 2000"',
        'register/operation_ms.p999: "<= 1.5s"',
        'during:partition/delivery_ms.count: "> 0"',
        'swim.ping/bytes_per_member_second: "< 2 kB"',
        'operations_info_share: "< 5 %"',
        'false_deaths_per_member_hour: <1',
      ].join('\n'),
    );
    expect(slos.map(({ metric, scope, statistic, threshold }) => [metric, scope, statistic, threshold])).toEqual([
      ['convergence_ms', undefined, 'p99', { operator: '<', value: 2000 }],
      ['register/operation_ms', 'register', 'p999', { operator: '<=', value: 1500 }],
      ['during:partition/delivery_ms', 'during:partition', 'count', { operator: '>', value: 0 }],
      ['swim.ping/bytes_per_member_second', 'swim.ping', undefined, { operator: '<', value: 2000 }],
      ['operations_info_share', undefined, undefined, { operator: '<', value: 0.05 }],
      ['false_deaths_per_member_hour', undefined, undefined, { operator: '<', value: 1 }],
    ]);
  });

  it('may state how many runs must meet a threshold', () => {
    const thresholds = ['< 2s in 9 of 10 runs', '< 2s in 90 % of runs', '< 2s over all runs', '< 2s'];
    const runsOf = (threshold: string) => parse(`merge_ms.max: "${threshold}"`)[0]?.threshold.runs;
    expect(thresholds.map(runsOf)).toEqual([0.9, 0.9, 'pooled', undefined]);
    expect(parse('unknown_runs: <= 1')[0]?.threshold).toEqual({ operator: '<=', value: 1 });
  });

  it('may write a threshold as a folded YAML scalar', () => {
    expect(parse('redundancy: >\n  < 5\nmerge_ms.max: < 3')[0]?.threshold).toEqual({ operator: '<', value: 5 });
  });

  it.each(['', '# only a comment\n', '{}'])('without any threshold is rejected: %j', (text) => {
    expect(userErrorMessage(() => parse(text))).toBe(userErrorMessage(() => parse('')));
  });

  it("such as this repository's slo.yaml parses", () => {
    const text = readFileSync(new URL('../../slo.yaml', import.meta.url), 'utf8');
    expect(parse(text).length).toBeGreaterThan(5);
  });
});

describe('a threshold that every run or no run would meet', () => {
  const remarkOn = (line: string) => parse(line)[0]?.remark;
  const VACUOUS: readonly (readonly [line: string, remark: RegExp])[] = [
    ['operations_info_share: "< 2"', /^slo.yaml:1:24: .*operations_info_share < 2.*"< 2 %"/],
    ['operations_info_share: "<= 1"', /"<= 1 %"/],
    ['operations_ok_share: ">= 99"', /">= 99 %"/],
    ['operations_info_share: "< 200 %"', / 0%.* 100%/],
    ['push_probability.max: "> 1"', /"> 1 %"/],
    ['merge_ms.max: "< 0"', /merge_ms.max < 0/],
    ['merge_ms.max: ">= 0s"', /merge_ms.max >= 0s/],
  ];

  it.each(VACUOUS)('is accepted with a warning: %s', (line, remark) => expect(remarkOn(line)).toMatch(remark));

  it('gets these warnings', () => {
    expect(VACUOUS.map(([line]) => remarkOn(line))).toMatchInlineSnapshot(`
      [
        "slo.yaml:1:24: no run can miss operations_info_share < 2, because a fraction is between 0 and 1; for percent write "< 2 %"",
        "slo.yaml:1:24: no run can miss operations_info_share <= 1, because a fraction is between 0 and 1; for percent write "<= 1 %"",
        "slo.yaml:1:22: no run can meet operations_ok_share >= 99, because a fraction is between 0 and 1; for percent write ">= 99 %"",
        "slo.yaml:1:24: no run can miss operations_info_share < 200 %, because a fraction is between 0 and 1; use a threshold between 0% and 100%",
        "slo.yaml:1:23: no run can meet push_probability.max > 1, because a fraction is between 0 and 1; for percent write "> 1 %"",
        "slo.yaml:1:15: no run can meet merge_ms.max < 0, because it is never below 0; use a threshold above 0",
        "slo.yaml:1:15: no run can miss merge_ms.max >= 0s, because it is never below 0; use a threshold above 0",
      ]
    `);
  });

  it.each([
    'operations_info_share: "< 2 %"',
    'operations_info_share: "< 1"',
    'operations_ok_share: ">= 1"',
    'operations_ok_share: "> 0"',
    'push_probability.count: "> 2"',
    'channels_unequal: "<= 0"',
    'channels_unequal: "< 1"',
  ])('is not reported for: %s', (line) => expect(remarkOn(line)).toBeUndefined());
});

const ERRORS: readonly (readonly [name: string, text: string, message: RegExp])[] = [
  ['unknown metric', 'convergance_ms.p99: "< 1"', /^slo.yaml:1:1: .*convergence_ms\?/],
  ['its line and column', '# a\n\n  latency.p99: "< 1"', /^slo.yaml:3:3: .*latency/],
  ['unknown statistic', 'delivery_ms.p98: "< 1"', /^slo.yaml:1:1: .*p98.*p9\d\?/],
  ['no statistic', 'delivery_ms: "< 1"', /delivery_ms.p99/],
  ['statistic of a number', 'redundancy.p99: "< 1"', /redundancy/],
  ['unknown workload', 'registr/operation_ms.p99: "< 1"', /registr\b.*register\?/],
  ['unknown fault', 'during:partitoin/operation_ms.p99: "< 1"', /during:partition\?/],
  ['scope that a metric does not support', 'during:loss/convergence_ms.p99: "< 1"', /convergence_ms/],
  ['channel of a kind', 'swum.ping/bytes_per_member_second: "< 1"', /swum/],
  ['operator missing', 'delivery_ms.p99: "2000"', /^slo.yaml:1:18: .*<, <=, >, >=/],
  ['a bare number', 'delivery_ms.p99: 2000', /^slo.yaml:1:18: .*delivery_ms.p99: "< 2000"/],
  ['bad operator', 'delivery_ms.p99: "== 5"', /==/],
  ['operator of another language', 'delivery_ms.p99: "=< 5"', /=</],
  ['number missing', 'delivery_ms.p99: "< fast"', /fast/],
  ['bad unit', 'delivery_ms.p99: "< 5 parsec"', /parsec.*us, ms, s,/],
  ['unit of another kind', 'delivery_ms.p99: "< 5 kB"', /kB/],
  ['unit where there is none', 'redundancy: "< 5 %"', /%/],
  ['number out of range', 'redundancy: "< 1e999"', /1e999/],
  ['an unspecified number of runs', 'merge_ms.max: "< 2s in most runs"', /"< 10s in 9 of 10 runs"/],
  ['more runs than there are', 'merge_ms.max: "< 2s in 11 of 10 runs"', /11 of 10/],
  ['one number over all runs', 'redundancy: "< 2 over all runs"', /in 9 of 10 runs/],
  ['a lower limit for unknown runs', 'unknown_runs: "> 1"', /unknown_runs: "<= 1"/],
  ['duplicate', 'redundancy: "< 1"\nredundancy: "< 2"', /^slo.yaml:2:1: .*slo.yaml:1:1.*redundancy/],
  ['a list', '- redundancy', /^slo.yaml:1:1: /],
  ['a text', 'redundancy', /^slo.yaml:1:1: /],
  ['nested', 'redundancy:\n  max: "< 1"', /redundancy/],
  ['key that is no text', '12: "< 1"', /^slo.yaml:1:1: /],
  ['not YAML', 'redundancy: "< 1', /^slo.yaml:1:\d+: .*YAML/],
  ['> without quotes', 'redundancy: < 3\noperations_ok_share: >= 99%', /^slo.yaml:2:.*operations_ok_share: ">= 99%"/],
  ['> and a digit', 'redundancy: >5\nmerge_ms.max: < 3', /^slo.yaml:1:13: .*redundancy: ">5"/],
  ['> and nothing', 'redundancy: >\n  5', /redundancy: "> 10"/],
  ['a space from a web page', 'redundancy:\u00a0"< 3"\nmerge_ms.max: < 3', /^slo.yaml:1:/],
  ['tab', 'a:\n\t- b', /YAML/],
  ['empty value', 'redundancy:', /redundancy/],
  ['prototype names', 'constructor: "< 1"', /constructor/],
  ['prototype units', 'redundancy: "< 1 constructor"', /constructor/],
];

describe('is rejected with a one-line error that gives location, problem and fix:', () => {
  it.each(ERRORS)('%s', (_name, text, message) => {
    let error: unknown;
    try {
      parse(text);
    } catch (caught) {
      error = caught;
    }
    expect(error).toBeInstanceOf(UserError);
    const { message: actual, exitCode } = error as UserError;
    expect(actual).toMatch(message);
    expect(actual).not.toContain('\n');
    expect(exitCode).toBe(64);
  });

  it('the messages', () => {
    const inputs = [['no threshold', ''], ...ERRORS] as const;
    // Long lists of names are elided, so that a new metric or fault does not change the snapshot.
    const messageFor = (text: string) => userErrorMessage(() => parse(text)).replace(/(?:[\w:-]+, ){9,}.*/, '…');
    expect(Object.fromEntries(inputs.map(([name, text]) => [name, messageFor(text)]))).toMatchInlineSnapshot(`
      {
        "> and a digit": "slo.yaml:1:13: a threshold that begins with > needs quotes (given: >5); write redundancy: ">5"",
        "> and nothing": "slo.yaml:1:13: a threshold that begins with > needs quotes (given: >); write redundancy: "> 10"",
        "> without quotes": "slo.yaml:2:23: a threshold that begins with > needs quotes (given: >= 99%); write operations_ok_share: ">= 99%"",
        "a bare number": "slo.yaml:1:18: the threshold of delivery_ms.p99 is not a comparison (given: 2000); write delivery_ms.p99: "< 2000"",
        "a list": "slo.yaml:1:1: an SLO file must be a mapping; write one metric per line, as in convergence_ms.p99: "< 2000"",
        "a lower limit for unknown runs": "slo.yaml:1:15: unknown_runs: it sets the maximum number of unknown runs (given: > 1); write unknown_runs: "<= 1"",
        "a space from a web page": "slo.yaml:1:1: invalid YAML: Implicit keys need to be on a single line; replace the no-break space there with an ordinary one",
        "a text": "slo.yaml:1:1: an SLO file must be a mapping; write one metric per line, as in convergence_ms.p99: "< 2000"",
        "an unspecified number of runs": "slo.yaml:1:15: merge_ms.max: the number of runs is invalid (given: < 2s in most runs); write it as in "< 10s in 9 of 10 runs"; a distribution can also end with: over all runs",
        "bad operator": "slo.yaml:1:18: delivery_ms.p99: invalid operator == (given: == 5); write it as "< 2000"; operators are <, <=, >, >=",
        "bad unit": "slo.yaml:1:18: delivery_ms.p99: invalid unit parsec for a metric in ms (given: < 5 parsec); units are us, ms, s, m, min, h; a bare number is in ms",
        "channel of a kind": "slo.yaml:1:1: unknown scope of bytes_per_member_second (given: swum.ping); valid scopes: …",
        "duplicate": "slo.yaml:2:1: already set at slo.yaml:1:1 (given: redundancy); keep one of the two, with a list of thresholds if it needs several",
        "empty value": "slo.yaml:1:12: the threshold of redundancy is not a comparison (given: null); write redundancy: "< 10"",
        "its line and column": "slo.yaml:3:3: unknown metric (given: latency); valid metrics: …",
        "key that is no text": "slo.yaml:1:1: a metric name must be a string; write it as in convergence_ms.p99: "< 2000"",
        "more runs than there are": "slo.yaml:1:15: merge_ms.max: the number of runs is invalid (given: < 2s in 11 of 10 runs); write it as in "< 10s in 9 of 10 runs"; a distribution can also end with: over all runs",
        "nested": "slo.yaml:1:1: the threshold of redundancy is not a comparison; write redundancy: "< 10"",
        "no statistic": "slo.yaml:1:1: delivery_ms is a distribution and needs a statistic (given: delivery_ms); write delivery_ms.p99",
        "no threshold": "the SLO file sets no threshold (given: slo.yaml); write a line such as merge_ms.max: "< 10s", or omit --slo",
        "not YAML": "slo.yaml:1:17: invalid YAML: Missing closing "quote; fix the syntax there",
        "number missing": "slo.yaml:1:18: delivery_ms.p99: no number after the operator (given: < fast); write it as "< 2000"",
        "number out of range": "slo.yaml:1:13: redundancy: the number is out of range (given: < 1e999); write it as "< 10"",
        "one number over all runs": "slo.yaml:1:13: redundancy: this metric has one value per run (given: < 2 over all runs); write "in 9 of 10 runs" instead of "over all runs"",
        "operator missing": "slo.yaml:1:18: delivery_ms.p99: it is not a comparison (given: 2000); write it as "< 2000"; operators are <, <=, >, >=",
        "operator of another language": "slo.yaml:1:18: delivery_ms.p99: invalid operator =< (given: =< 5); write it as "< 2000"; operators are <, <=, >, >=",
        "prototype names": "slo.yaml:1:1: unknown metric (given: constructor); valid metrics: …",
        "prototype units": "slo.yaml:1:13: redundancy: invalid unit constructor for a metric in ratio (given: < 1 constructor); write a bare number",
        "scope that a metric does not support": "slo.yaml:1:1: unknown scope of convergence_ms (given: during:loss); valid scopes: …",
        "statistic of a number": "slo.yaml:1:1: redundancy is a single value and has no statistics (given: redundancy.p99); write redundancy alone",
        "tab": "slo.yaml:2:1: invalid YAML: Tabs are not allowed as indentation; fix the syntax there",
        "unit of another kind": "slo.yaml:1:18: delivery_ms.p99: invalid unit kB for a metric in ms (given: < 5 kB); units are us, ms, s, m, min, h; a bare number is in ms",
        "unit where there is none": "slo.yaml:1:13: redundancy: invalid unit % for a metric in ratio (given: < 5 %); write a bare number",
        "unknown fault": "slo.yaml:1:1: unknown scope of operation_ms (given: during:partitoin); did you mean during:partition? valid scopes: …",
        "unknown metric": "slo.yaml:1:1: unknown metric (given: convergance_ms); did you mean convergence_ms? valid metrics: …",
        "unknown statistic": "slo.yaml:1:1: unknown statistic of delivery_ms (given: p98); did you mean p90? valid statistics: count, mean, min, p50, p90, p95, p99, p999, max",
        "unknown workload": "slo.yaml:1:1: unknown scope of operation_ms (given: registr); did you mean register? valid scopes: …",
      }
    `);
  });
});

it.each([
  'after:load/convergence_ms.max',
  'after:partition/convergence_ms.max',
  'idle/bytes_per_member_second',
  'load/bytes_per_member_second',
])('accepts the scope of %s', (name) => {
  expect(parse(`${name}: "< 5"`)).toMatchObject([{ name, scope: name.split('/')[0] }]);
});

it('rejects a scope that the metric does not have, and a unit on a count', () => {
  expect(() => parse('idle/detection_ms.max: "< 2s"')).toThrow('unknown scope of detection_ms');
  expect(() => parse('detection_ms.count: "< 2s"')).toThrow('write a bare number');
});

it('names may be in any case, except for a kind of message', () => {
  const names = ['SWIM.pingReq/Bytes_Per_Member_Second', 'Rumor/Delivery_MS.P99'];
  expect(names.map(canonicalSloName)).toEqual(['swim.pingReq/bytes_per_member_second', 'rumor/delivery_ms.p99']);
});

it.each([
  ['swim./bytes_per_member_second: "< 1"', 'unknown scope of bytes_per_member_second (given: swim.)'],
  ['swim.ping/merge_ms.max: "< 1"', 'unknown scope of merge_ms (given: swim.ping)'],
  ['/forming_ms: "< 1"', 'unknown scope of forming_ms (given: nothing); remove the scope'],
  ['.max: "< 1"', 'unknown metric (given: nothing)'],
  ['unknown_runs: "<= 2 in 9 of 10 runs"', 'write unknown_runs: "<= 2"'],
  ['redundancy: true', 'write redundancy: "< 10"'],
  ['---\n', 'the SLO file sets no threshold'],
])('rejects %j', (text, message) => {
  expect(() => parse(text)).toThrow(message);
});

it('accepts a kind of message of one letter', () => {
  expect(parse('swim.x/bytes_per_member_second: "< 1"')).toMatchObject([{ scope: 'swim.x' }]);
});

it.each([
  ['< 100', 'for percent write "< 100 %"'],
  ['< 101', 'use a threshold between 0% and 100%'],
  ['< 0', 'use a threshold between 0% and 100%'],
])('the warning about a fraction %s ends with: %s', (threshold, hint) => {
  expect(parse(`failed_share: "${threshold}"`)[0]?.remark?.split('; ').at(-1)).toBe(hint);
});
