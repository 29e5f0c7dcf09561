import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { OVERLOADED } from '../domain/model/recorded/overload.ts';
import type { RunVerdict } from '../domain/model/verdict.ts';
import type { Data } from '../impl/protocol.ts';
import { EXIT } from '../util/exit-codes.ts';
import { EVENTS_SCRIPT } from './events/section.ts';
import { createReport, type Report } from './report.ts';
import { stubRenderer } from './stub-renderer.testkit.ts';
import { renderChart, renderReport, type SyntheticOptions, syntheticRun } from './synthetic-run.testkit.ts';

/** Builds a synthetic report. `change` edits the verdict; tests that pass it read only text, so charts are stubbed. */
function render(options: SyntheticOptions = {}, change?: (verdict: RunVerdict) => RunVerdict): Required<Report> {
  const run = syntheticRun(options);
  const verdict = change?.(run.input.verdict) ?? run.input.verdict;
  const isTextOnly = options.operations === 2 || change !== undefined;
  return renderReport(run, run.lines, { verdict }, isTextOnly ? stubRenderer : undefined);
}

/** The visible text of some markup, one entry for each block, without drawings. */
function textsOf(markup: string): string[] {
  return markup
    .replace(/<svg.*?<\/svg>|\n/gs, '')
    .split(/<\/(?:p|h\d|li|tr|dd|figcaption|summary|details)>|<details>/)
    .map((block) =>
      block
        .replace(/<\/(?:td|th|dt)>(?=.)/g, ' | ')
        .replace(/<[^>]+>/g, '')
        .trim(),
    )
    .filter((text) => text !== '');
}

/** The texts of the header, from the result on. */
function headerTexts(html: string): string[] {
  return textsOf(/<h1.*?<\/header>/s.exec(html)?.[0].replaceAll('<p class="witness">', '</p>') ?? '');
}

const sectionOf = (html: string, id: string): string =>
  new RegExp(`<section id="${id}"[^>]*>.*?</section>`, 's').exec(html)?.[0] ?? '';

const membershipFixture = (html: string): string[] => textsOf(/<ul class="story">.*?<\/ul>/s.exec(html)?.[0] ?? '');

const HOSTILE =
  '</script></style><img src=x onerror=alert(1)>"\'&$&\u2028\u0000\u001b[31m]]>--><!-- https://evil.example/{{x}}';
const plainReport = render();
const hostileReport = render({ hostile: HOSTILE });

test('the header shows the result, the worst latency, the peak bandwidth and the witness; the replay command comes later', () => {
  const [head = '', rest = ''] = plainReport.html.split('<main>');
  expect(head).toMatch(/class="headline invalid".*<span class="word">INVALID<.*lost-writes/s);
  expect(headerTexts(head)).toMatchInlineSnapshot(`
    [
      "INVALID 1 of 5 properties violated (lost-writes)",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · loss, partition, kill, pause · seed k7-quiet-otter · exit code 1",
      "Lost-writes | ✗ violated in anti-entropy",
      "Convergence | ✓ passed in anti-entropy",
      "Refutation | ? unknown in swim",
      "Broadcast-safety | - not checked No reliable broadcast is planned",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "✗ Acknowledged writes were lost",
      "lost-writes (anti-entropy): 1 of 290 acknowledged writes is held by no correct member at the end",
      "Write 118 of k1 by n3 was acknowledged at 5.9 s; no final view holds it or a later one",
      "✗ Delivery: delivery_ms.p99 not measured, threshold &lt; 50 ms",
      "? refutation (swim): 2 suspicions were raised less than the bound before the end",
      "Allowed anomalies: broadcasts were duplicated or altered.",
      "A running, reachable member was wrongly marked dead (1 false positive).",
    ]
  `);
  expect(head).toContain('<p class="witness">Write 118 of k1 by n3 was acknowledged');
  expect(head).toContain('lost-writes (anti-entropy): 1 of 290 acknowledged writes');
  const repeat = /<section id="repeat">.*?<\/section>/s.exec(rest)?.[0];
  expect(repeat).toContain('npm run nemesis -- --partition --loss 0.1 --seed k7-quiet-otter');
  expect(head).toContain('exit code 1');
  expect(textsOf(repeat ?? '')).toMatchInlineSnapshot(`
    [
      "Replay",
      "npm run nemesis -- --partition --loss 0.1 --seed k7-quiet-otter",
    ]
  `);
});

test('a valid run with out-of-model data loss is amber, and shows the loss and the client impact', () => {
  const clients = {
    operations: 9,
    failed: 4,
    fromMs: 0,
    untilMs: 2000,
    errors: [],
    asked: [],
    membershipReads: 0,
    onDownMembers: 0,
    withoutEffect: 0,
  };
  const text = render({}, (verdict) => ({
    ...verdict,
    verdict: 'valid',
    exitCode: EXIT.ok,
    slos: [],
    clients: { ...clients, faults: [] },
    properties: verdict.properties.map((property) =>
      property.verdict === 'invalid'
        ? { ...property, verdict: 'not-applicable', beyondClaims: 'documented: writes are copied later' }
        : property,
    ),
  })).html.split('<main>')[0];
  expect(text).toMatch(
    /headline doubt.*VALID.*1 violation excused.*1 of 290[^<]*documented: writes are copied later.*Write 118 of k1.*4 of 9 /s,
  );
  expect(headerTexts(text ?? '')).toMatchInlineSnapshot(`
    [
      "VALID 3 properties hold, 1 not checked, 1 violation excused",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · loss, partition, kill, pause · seed k7-quiet-otter · exit code 0",
      "Convergence | ✓ passed in anti-entropy",
      "Refutation | ? unknown in swim",
      "Broadcast-safety | - not checked No reliable broadcast is planned",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "! Acknowledged writes were lost",
      "lost-writes (anti-entropy): 1 of 290 acknowledged writes is held by no correct member at the end; not a defect: outside the fault model (documented: writes are copied later)",
      "Write 118 of k1 by n3 was acknowledged at 5.9 s; no final view holds it or a later one",
      "? refutation (swim): 2 suspicions were raised less than the bound before the end",
      "Allowed anomalies: acknowledged writes were lost and broadcasts were duplicated or altered.",
      "4 of 9 client operations failed.",
      "A running, reachable member was wrongly marked dead (1 false positive).",
    ]
  `);
});

test('ranks excused data loss before missing evidence', () => {
  const { html } = render({}, (verdict) => ({
    ...verdict,
    verdict: 'valid',
    exitCode: EXIT.unknown,
    slos: [],
    slosLeftOut: [{ metric: 'merge_ms.max', threshold: '< 1s', reason: 'no merge' }],
    properties: verdict.properties.map((property) =>
      property.verdict === 'invalid'
        ? { ...property, verdict: 'not-applicable', beyondClaims: 'documented: writes are copied later' }
        : property,
    ),
  }));
  expect(headerTexts(html)[0]).toMatch(/^UNKNOWN no SLO was due/);
  expect(headerTexts(html)).toMatchInlineSnapshot(`
    [
      "UNKNOWN no SLO was due (merge_ms.max: no merge)",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · loss, partition, kill, pause · seed k7-quiet-otter · exit code 2",
      "Convergence | ✓ passed in anti-entropy",
      "Refutation | ? unknown in swim",
      "Broadcast-safety | - not checked No reliable broadcast is planned",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "! Acknowledged writes were lost",
      "lost-writes (anti-entropy): 1 of 290 acknowledged writes is held by no correct member at the end; not a defect: outside the fault model (documented: writes are copied later)",
      "Write 118 of k1 by n3 was acknowledged at 5.9 s; no final view holds it or a later one",
      "? refutation (swim): 2 suspicions were raised less than the bound before the end",
      "Allowed anomalies: acknowledged writes were lost and broadcasts were duplicated or altered.",
      "A running, reachable member was wrongly marked dead (1 false positive).",
    ]
  `);
});

test('an unknown run mentions the host overload only once', () => {
  const overrun = 'the machine was overloaded: by 40 %';
  const text = render({}, (verdict) => ({
    ...verdict,
    verdict: 'unknown',
    overrun,
    properties: verdict.properties.map((property) =>
      property.verdict === 'invalid'
        ? { ...property, verdict: 'unknown', reason: `${overrun}; ${property.reason}` }
        : property,
    ),
  })).html.split('<main>')[0];
  expect(text?.match(/overloaded/g)).toHaveLength(1);
  expect(text).toContain('<p class="witness">Write 118 of k1');
  // The client impact is shown even if no violation was observed.
  const impact = {
    operations: 9,
    failed: 4,
    errors: [],
    asked: [],
    membershipReads: 0,
    onDownMembers: 0,
    withoutEffect: 0,
    faults: [],
  };
  const unseen = render({ operations: 2 }, (verdict) => ({
    ...verdict,
    verdict: 'unknown',
    clients: impact,
    properties: verdict.properties.map((property) => ({ ...property, verdict: 'unknown', violations: 0 })),
  }));
  expect(headerTexts(unseen.html)).toContainEqual(expect.stringContaining('4 of 9 '));
});

test('shows the shrink command for a failure, and names the Byzantine members', () => {
  const run = syntheticRun({ operations: 2 });
  const byzantineBehaviour = {
    id: 'byzantine-1',
    type: 'byzantine',
    atMs: 0,
    untilMs: 1,
    channel: 'swim',
    behaviour: 'flap',
  } as const;
  const faults = ['n3', 'n1'].map((name, i) => ({ ...byzantineBehaviour, id: `byzantine-${i}`, targets: [name] }));
  const head = (change: Partial<RunVerdict>, outOfModelCount: number): string => {
    const report = createReport({ ...run.plan, faults }, run.facts);
    const [first] = run.input.verdict.properties;
    if (first === undefined) throw new Error('no property');
    const valid = { ...first, verdict: 'valid' } as const;
    const outside = { ...first, verdict: 'not-applicable', beyondClaims: 'Byzantine members', violations: 2 } as const;
    const properties = [valid, ...Array.from({ length: outOfModelCount }, () => outside)];
    const verdict = { ...run.input.verdict, properties, slos: [], ...change };
    const input = { ...run.input, plan: { ...run.plan, faults }, shrinkCommand: 'npm run hearsay -- shrink runs/x' };
    return report.end({ ...input, verdict }, stubRenderer).html.split('<section id="properties">')[0] ?? '';
  };
  const passing = head({ verdict: 'valid', exitCode: EXIT.ok }, 2);
  expect(headerTexts(passing)).toMatchInlineSnapshot(`
    [
      "VALID 1 property holds, 4 violations excused",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · 2 × byzantine · seed k7-quiet-otter · exit code 0",
      "Convergence | ! excused in anti-entropy",
      "Refutation | - not checked not claimed",
      "Broadcast-safety | - not checked not claimed",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "! convergence (anti-entropy): All 7 members held equal views 1.1 s after the heal; the limit is 9.6 s; not a defect: outside the fault model (Byzantine members)",
      "! convergence (anti-entropy): All 7 members held equal views 1.1 s after the heal; the limit is 9.6 s; not a defect: outside the fault model (Byzantine members)",
      "Allowed anomalies: views did not converge in time.",
      "A running, reachable member was wrongly marked dead (1 false positive).",
    ]
  `);
  expect(sectionOf(passing, 'injected')).toMatch(/byzantine.*n3.*byzantine.*n1/s);
  expect(textsOf(sectionOf(passing, 'repeat'))).toMatchInlineSnapshot(`
    [
      "Replay",
      "npm run nemesis -- --partition --loss 0.1 --seed k7-quiet-otter",
    ]
  `);
  expect(passing).not.toContain('hearsay -- shrink');
  expect(headerTexts(head({ verdict: 'valid', exitCode: EXIT.ok }, 0))).toMatchInlineSnapshot(`
    [
      "VALID 1 property holds",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · 2 × byzantine · seed k7-quiet-otter · exit code 0",
      "Convergence | ✓ passed in anti-entropy",
      "Refutation | - not checked not claimed",
      "Broadcast-safety | - not checked not claimed",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "A running, reachable member was wrongly marked dead (1 false positive).",
    ]
  `);
  expect(head({ verdict: 'invalid', exitCode: EXIT.invalid }, 0)).toContain('npm run hearsay -- shrink runs/x');
});

test('the colour of the badge follows the exit code', () => {
  const valid = syntheticRun({ operations: 2 }).input.verdict.properties.filter(({ verdict }) => verdict === 'valid');
  const badge = (verdict: RunVerdict['verdict'], exitCode: RunVerdict['exitCode']) => {
    const { html } = render({ operations: 2 }, (original) => ({ ...original, verdict, exitCode, properties: valid }));
    return /class="headline (\w+)".*?class="word">([^<]+)</s.exec(html)?.slice(1);
  };
  expect(badge('valid', EXIT.ok)).toEqual(['valid', 'VALID']);
  expect(badge('valid', EXIT.slo)).toEqual(['invalid', 'FAILED']);
  expect(badge('valid', EXIT.unknown)).toEqual(['unknown', 'UNKNOWN']);
  expect(badge('unknown', EXIT.unknown)).toEqual(['unknown', 'UNKNOWN']);
  expect(badge('unknown', EXIT.interrupted)).toEqual(['interrupted', 'UNKNOWN']);
});

test('an unknown run says which evidence is missing', () => {
  const { html } = render({ operations: 2 }, (verdict) => ({ ...verdict, verdict: 'unknown', exitCode: EXIT.unknown }));
  expect(headerTexts(html)).toContainEqual(expect.stringMatching(/refutation \(swim\): 2 suspicions/));
  expect(headerTexts(html)).toMatchInlineSnapshot(`
    [
      "UNKNOWN 1 of 5 properties lacks evidence (refutation)",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · loss, partition, kill, pause · seed k7-quiet-otter · exit code 2",
      "Lost-writes | ✗ violated in anti-entropy",
      "Convergence | ✓ passed in anti-entropy",
      "Refutation | ? unknown in swim",
      "Broadcast-safety | - not checked No reliable broadcast is planned",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "✗ Acknowledged writes were lost",
      "lost-writes (anti-entropy): 1 of 290 acknowledged writes is held by no correct member at the end",
      "Write 118 of k1 by n3 was acknowledged at 5.9 s; no final view holds it or a later one",
      "✗ Delivery: delivery_ms.p99 not measured, threshold &lt; 50 ms",
      "? refutation (swim): 2 suspicions were raised less than the bound before the end",
      "Allowed anomalies: broadcasts were duplicated or altered.",
      "A running, reachable member was wrongly marked dead (1 false positive).",
    ]
  `);
});

test("has every section, filled with the run's data", async () => {
  const { html } = plainReport;
  for (const id of [
    'properties',
    'timeline',
    'membership',
    'coverage',
    'latency',
    'bandwidth',
    'effects',
    'metrics',
    'claims',
    'environment',
  ])
    expect(html).toContain(`<section id="${id}"`);
  expect(html).toContain('halves: n1–n3 | n4–n7');
  expect(sectionOf(html, 'effects')).toMatch(
    /<td class="when">0\.5 s[^<]*29\.0 s<\/td><td>10 %[^<]*<\/td><td>[^<]*897 of 9,120/,
  );
  const texts = ['properties', 'membership', 'effects', 'coverage'].flatMap((id) => textsOf(sectionOf(html, id)));
  await expect(`${texts.join('\n')}\n`).toMatchFileSnapshot('report-sections.snap.txt');
  expect(html).toContain('sha256:5f1d');
  expect(html.match(/<figure /g)?.length).toBe(12);
  expect(html.length).toBeLessThan(3_000_000);
});

test('flags a fault that affected nothing, and does not show an uncounted fault as effective', () => {
  const counts = (effects: readonly Data[]): string => {
    const { html } = render({ operations: 2 }, (verdict) => ({
      ...verdict,
      properties: verdict.properties.map((one) =>
        one.name === 'fault-effect' ? { ...one, details: { effects } } : one,
      ),
    }));
    return html.slice(html.indexOf('<section id="effects">'), html.indexOf('<section id="coverage">'));
  };
  const effects = counts([
    { fault: 'f1', what: 'messages', met: 1200, hit: 0 },
    { fault: 'f2', what: 'messages', met: 0, hit: 0 },
    { fault: 'f3', what: 'members', met: 1, hit: 1 },
  ]);
  const rows = effects.split('<tbody>')[1]?.split('</tr>').slice(0, -1) ?? [];
  expect(rows.map((row) => row.includes('badge unknown'))).toEqual([true, true, false, false]);
  expect(rows.flatMap(textsOf)).toMatchInlineSnapshot(`
    [
      "loss f1 | 0.5 s to 29.0 s | 10 % · all links | no effect 0 of 1,200 messages affected",
      "partition f2 | 6.0 s to 15.0 s | halves: n1–n3 | n4–n7 | no effect no messages affected",
      "kill f3 | 19.0 s to 23.0 s | restart with state · n2 | 1 of 1 members affected",
      "pause f4 | 25.0 s to 26.0 s | n3 | effect not counted",
    ]
  `);
});

/** Removes the script of the list of events, and its data if that has no markup. */
const withoutScripts = (page: string): string =>
  page
    .replace(`<script id="code">${EVENTS_SCRIPT}</script>`, '')
    .replace(/<script type="application\/json">[^<]*<\/script>/, '');

test('the Content Security Policy allows only the style sheet and the list of events, and the page loads nothing', () => {
  const { html } = plainReport;
  const policy = /<meta http-equiv="Content-Security-Policy" content="([^"]+)">/.exec(html)?.[1] ?? '';
  const style = /<style>([\s\S]*?)<\/style>/.exec(html)?.[1] ?? '';
  const hashOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  expect(policy).toBe(
    `default-src 'none'; style-src ${hashOf(style)}; script-src ${hashOf(EVENTS_SCRIPT)}; worker-src blob:; base-uri 'none'; form-action 'none'`,
  );
  expect(html.indexOf('Content-Security-Policy')).toBeLessThan(html.indexOf('<style>'));
  for (const page of [html, hostileReport.html].map(withoutScripts)) {
    const tags = page.match(/<[^>]+>/g) ?? [];
    expect(tags.filter((tag) => /^<(?:script|img|link|iframe|object|embed|base|use|image)\b/i.test(tag))).toEqual([]);
    expect(
      tags.filter((tag) => / (?:src|style|srcdoc|action|on[a-z]+)=(?![^"]*&gt;)/.test(tag.replace(/"[^"]*"/g, '""'))),
    ).toEqual([]);
    const links = tags.flatMap((tag) => [...tag.matchAll(/ (?:xlink:)?href="([^"]*)"/g)].map((found) => found[1]));
    expect(links.filter((link) => !link?.startsWith('#'))).toEqual([]);
    expect(page.match(/<style>/g)).toHaveLength(1);
    expect(page.replace(style, '')).not.toMatch(/url\((?!#)/);
  }
});

test('escapes hostile text everywhere', () => {
  const { html, json } = hostileReport;
  expect(withoutScripts(html)).not.toMatch(/<img|<!--|<\/script/i);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: none of these may reach the page
  expect(html).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u2028\u2029]/);
  expect(html).toContain('&lt;img src=x onerror=alert(1)&gt;');
  expect(html).toContain('\\u2028\\u0000\\u001b[31m');
  // The structure matches the harmless report: no element is missing or added.
  const count = (page: string, tag: string): number => page.split(`<${tag}`).length;
  for (const tag of ['section', 'figure', 'table', 'tr', 'details', 'svg'])
    expect([tag, count(html, tag)]).toEqual([tag, count(plainReport.html, tag)]);
  expect(json).not.toMatch(/[<\u2028]/);
  expect(JSON.parse(json).verdict.seed).toBe(`k7-quiet-otter${HOSTILE}`);
});

test('notes the clock uncertainty of cross-host latencies, but not for a single host', () => {
  const run = syntheticRun({ operations: 2 });
  const hosts = ['tcp://a', 'tcp://b'].map((host, i) => ({
    host,
    members: [`n${i + 1}`],
    errorMs: -i,
    uncertaintyMs: 0.5,
  }));
  const { html, json } = renderReport(run, [...run.lines, { type: 'clocks', time: 1, hosts }]);
  const latency = html.slice(
    html.indexOf('<section id="latency-detail">'),
    html.indexOf('<section id="bandwidth-detail">'),
  );
  expect(latency).toMatch(/± 2 ms.*tcp:\/\/b ± 1\.5 ms/);
  expect(textsOf(latency).filter((text) => text.includes('±'))).toMatchInlineSnapshot(`
    [
      "Latencies between hosts are accurate to ± 2 ms: the 2 hosts have separate clocks, compared before and after the run (tcp://a ± 0.5 ms, tcp://b ± 1.5 ms).",
    ]
  `);
  expect(JSON.parse(json).hosts).toHaveLength(2);
  expect(sectionOf(plainReport.html, 'latency-detail')).not.toContain('±');
});

test("element ids are unique, so that charts cannot use each other's clip paths", () => {
  const ids = [...plainReport.html.matchAll(/ id="([^"]+)"/g)].map((found) => found[1]);
  expect(ids.filter((id, index) => ids.indexOf(id) !== index)).toEqual([]);
});

test('report.json contains the verdict, the run summary and the chart specs with their data', () => {
  const report = JSON.parse(plainReport.json);
  expect(report).toMatchObject({ format: 'hearsay-report', version: 3 });
  expect(report.membership[0]).toMatchObject({ channel: 'swim', falseDeaths: 24, unmended: 0 });
  expect(report.course.faults).toHaveLength(4);
  expect(report.charts.map((chart: { id: string }) => chart.id)).toContain('coverage-0');
  for (const chart of report.charts) expect(chart.spec.$schema).toMatch(/vega-lite\/v6/);
});

test('is deterministic for a given history', () => {
  const run = syntheticRun();
  expect(renderReport(run, run.lines, {}, renderChart)).toEqual(plainReport);
});

test('renders a page for an empty or truncated history', () => {
  const run = syntheticRun();
  const verdict = { ...run.input.verdict, properties: [], slos: [], metrics: {} };
  const nothing = renderReport(run, [], { verdict });
  expect(nothing.html.split('<main>')[0]).toContain('class="warning"');
  expect([...headerTexts(nothing.html), ...textsOf(sectionOf(nothing.html, 'bandwidth'))]).toMatchInlineSnapshot(`
    [
      "INVALID 0 of 0 properties violated ()",
      "swim, rumor, anti-entropy · 7 members · local · 30 s · loss, partition, kill, pause · seed k7-quiet-otter · exit code 1",
      "Convergence | - not checked not claimed",
      "Refutation | - not checked not claimed",
      "Broadcast-safety | - not checked not claimed",
      "Latency | – no samples",
      "Cost per member | – no traffic was recorded",
      "Error rate | – no data operations on running members",
      "The history is truncated: its last line is missing.",
      "Bandwidth",
      "No traffic was recorded.",
    ]
  `);
  expect(nothing.html).not.toContain('NaN');
  const begun = run.lines.filter((line) => line.type !== 'environment' && line.time < 9e9);
  const { html, json } = renderReport(run, begun);
  expect(JSON.parse(json).membership[0].unmended).toBeGreaterThan(0);
  expect(membershipFixture(html)).toMatchInlineSnapshot(`
    [
      "7 members marked 7 running members dead, between 8.3 s and 8.9 s (14 pairs).",
      "14 of 14 wrong views lasted until the end of the run.",
    ]
  `);
  expect(withoutScripts(html)).not.toMatch(/NaN|Infinity/);
});

test('omits dissemination if no member reports it, and titles the section "Convergence"', () => {
  const run = syntheticRun({ operations: 20 });
  // Members of a real system report their membership views, but not which writes they store.
  const systemLines = run.lines.filter((line) => line.type !== 'observe' || line.kind === 'status');
  const { html } = renderReport(run, systemLines);
  const texts = textsOf(sectionOf(html, 'coverage'));
  expect(html).toContain(`<summary>${texts[0]}</summary>`);
  expect(html).not.toContain('id="coverage-0"');
  expect(texts).toMatchInlineSnapshot(`
    [
      "Convergence",
      "Convergence after the heal",
      "protocol | polls | all views equal",
      "swim | 6 | 0.8 s after the heal",
      "rumor | 6 | 1.0 s after the heal",
      "anti-entropy | 6 | 1.3 s after the heal",
    ]
  `);
  const silent = renderReport(
    run,
    systemLines.filter(({ type }) => type !== 'view'),
  );
  expect(silent.html).not.toContain('id="coverage"');
});

test('uses counts instead of strips for a large cluster, and bounds the page size', () => {
  const { html } = render({ members: 50, operations: 300 });
  expect(membershipFixture(html)).toContainEqual(expect.stringMatching(/n1–n25.*n26–n50/));
  expect(membershipFixture(html)).toMatchInlineSnapshot(`
    [
      "n1–n25 marked n26–n50 dead between 8.1 s and 9.6 s, although running.",
      "n26–n50 marked n1–n25 dead between 8.2 s and 9.7 s, although running.",
      "The cluster had recovered at 18.3 s, 3.3 s after partition f2 ended.",
      "n2 was down, and 49 members detected it between 21.0 s and 21.6 s.",
    ]
  `);
  expect(html).not.toContain('id="beliefs-0"');
  expect(
    textsOf(sectionOf(html, 'bandwidth-detail')).filter((text) => /\b50 member/.test(text)),
  ).toMatchInlineSnapshot(`
    [
      "Bytes sent per second: percentiles over 50 members.",
    ]
  `);
  expect(html.length).toBeLessThan(5_000_000);
});

test('supports screen readers: ordered headings, table headers and labelled charts', () => {
  const levels = [...plainReport.html.matchAll(/<h([1-6])/g)].map(([, level]) => Number(level));
  expect(levels[0]).toBe(1);
  expect(levels.filter((level) => level === 1)).toHaveLength(1);
  for (const [i, level] of levels.slice(1).entries()) expect(level - (levels[i] ?? 0)).toBeLessThanOrEqual(1);
  expect(plainReport.html).not.toMatch(/<th(?![^>]*scope="(?:col|row)")[ >]/);
  for (const [row] of plainReport.html.matchAll(/<tr[ >](?:(?!<\/tr>).)*/gs)) expect(row).toMatch(/<th/);
  for (const [svg] of plainReport.html.matchAll(/<svg[^>]*>/g))
    expect(svg).toMatch(/aria-label="[^"]{9}|aria-hidden="true"/);
  for (const [box] of plainReport.html.matchAll(/<div class="(?:chart|scroll)"[^>]*>/g))
    expect(box).toMatch(/tabindex="0" role="group" aria-label=/);
});

test('warns in the header if the host was overloaded', () => {
  const head = ({ html }: Report): string => html.slice(0, html.indexOf('<main>'));
  const result = render({ operations: 2 }, (verdict) => ({ ...verdict, overrun: 'the machine was overrun: <b>' }));
  expect(head(result)).toContain('<li class="warning">The machine was overrun: &lt;b&gt;, so times may be');
  expect(head(plainReport)).not.toContain('class="warning"');
});

test('repeats the overload warning in each section with timings and in the client summary', () => {
  const impact = {
    operations: 281,
    failed: 274,
    errors: [],
    asked: [],
    membershipReads: 0,
    onDownMembers: 0,
    withoutEffect: 0,
    faults: [],
  };
  const { html } = render({}, (verdict) => ({ ...verdict, isOverloaded: true, clients: impact }));
  expect(headerTexts(html).filter((text) => text.includes('274 of 281'))).toMatchInlineSnapshot(`
    [
      "274 of 281 client operations failed.",
    ]
  `);
  const warnings = ['clients', 'membership', 'coverage', 'latency-detail', 'metrics'].map(
    (id) => /<p class="warning">(.*?)<\/p>/.exec(sectionOf(html, id))?.[1],
  );
  for (const warning of warnings) expect(warning?.toLowerCase()).toContain(OVERLOADED.toLowerCase());
  expect([...new Set(warnings)]).toMatchInlineSnapshot(`
    [
      "The machine was overloaded, so latencies may be inflated.",
    ]
  `);
  expect(plainReport.html).not.toContain(warnings[0]);
});

test('shows a false positive in the header, whatever the verdict', () => {
  const wronglyDead = { channel: 'rabbitmq', subject: 'n1', observer: 'n2', forMs: 12_000 };
  const sentences = new Set<string | undefined>();
  for (const [verdict, exitCode] of [
    ['invalid', 1],
    ['unknown', 2],
    ['valid', 0],
    ['valid', 3],
  ] as const) {
    const { html } = render({ operations: 2 }, (original) => ({
      ...original,
      verdict,
      exitCode,
      members: { wronglyDead },
      unpromised: ['rabbitmq'],
    }));
    const result = headerTexts(html)
      .join('.')
      .match(/[^.]*\b12\u00a0s[^.]*/g);
    expect([verdict, exitCode, result]).toEqual([verdict, exitCode, [expect.stringMatching(/n2.*n1/)]]);
    sentences.add(result?.[0]?.trim());
  }
  expect([...sentences]).toMatchInlineSnapshot(`
    [
      "For 12 s, n2 marked n1 dead, although n1 was running and reachable",
    ]
  `);
});
