/** Tests the cluster snapshots at the top of a report, on simulated runs. */
import { expect, it } from 'vitest';
import type { Facts } from '../../../domain/facts/facts.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES } from '../../../harness/app/registry.testkit.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { MembershipChartData } from '../../../reports/chart-data/membership.ts';
import { chartsEnd } from '../../../reports/charts/end.ts';
import type { ReportModel } from '../../../reports/report-model.ts';
import { snapshotsFigure } from '../../../reports/sections/cluster.ts';
import { xmlError } from '../../../reports/well-formed.testkit.ts';
import { planOf } from '../simulate.ts';
import { readLink } from '../view/link.ts';

function snapshotsOf(link: string, playPage?: string, change = (plan: Plan): Plan => plan) {
  const plan = change(planOf(readLink(link).scenario));
  const found: Facts[] = [];
  const watch = ({ facts }: { facts: Facts }) => {
    found.push(facts);
    return () => undefined;
  };
  runPlanSync({
    plan,
    cluster: 'sim',
    open: createOpenSim(ANALYZER_DEPENDENCIES.protocols),
    deps: ANALYZER_DEPENDENCIES,
    watch,
  });
  const [facts] = found as [Facts];
  const { timeline } = facts;
  const views = new Map([...facts.detectors].map(([name, detector]) => [name, new MembershipChartData(detector, [])]));
  const text = snapshotsFigure({ plan, facts, timeline, views, playPage } as unknown as ReportModel)?.text ?? '';
  const captions = [...text.matchAll(/<b>([^,<]+),.*?<\/b>(.*?)<\/li>/g)].map(
    ([, title, caption]) => `${title}: ${caption}`,
  );
  return { text, captions, facts };
}

it('shows a partition in four snapshots, with the partition line and playback links', () => {
  const { text, captions } = snapshotsOf('#scene=split', 'play.html');
  expect(xmlError(text)).toBeUndefined();
  expect(captions).toHaveLength(4);
  expect(captions).toMatchInlineSnapshot(`
    [
      "Before: All views agree: all alive.",
      "Partition: Not yet detected.",
      "Most marked dead: 7 of 7 are running but marked dead.",
      "At the end: All views agree: all alive.",
    ]
  `);
  expect(text.split('<li>').map((item) => item.includes('class="cut"'))).toEqual([false, false, true, true, false]);
  expect(text).toContain('href="play.html#at=2499"');
});

it('counts the members that detected a crash, and has no links without a playback page', () => {
  const { text, captions } = snapshotsOf('#scene=death&n=20');
  expect(captions.slice(1, 3)).toEqual([expect.stringMatching(/n5.* 0 of 19/), expect.stringMatching(/n5.* 19 of 19/)]);
  expect(captions.slice(1, 3)).toMatchInlineSnapshot(`
    [
      "Kill: n5 is down; 0 of 19 detected it.",
      "Crash detected: n5 is down; 19 of 19 detected it.",
    ]
  `);
  expect(text).not.toContain('href');
});

it('does not wait for the detection of a member that has not started', () => {
  const { captions } = snapshotsOf('#scene=death&n=20', undefined, (plan) => {
    const startAtMs = plan.closing.healAtMs - 1;
    return {
      ...plan,
      members: plan.members.map((member) => (member.name === 'n20' ? { ...member, startAtMs } : member)),
    };
  });
  expect(captions[0]).toBe('Before: All views agree; n20 has not started.');
  expect(captions[2]).toBe('Crash detected: n5 is down; 18 of 18 detected it. n20 has not started.');
});

it('reports a lasting split in the last snapshot, and ends the charts before the polling does', () => {
  const { captions, facts } = snapshotsOf('#scene=bug');
  expect(captions.at(-1)).toContain('7 of 7');
  expect(captions.at(-1)).toMatchInlineSnapshot(`"At the end: 7 of 7 are running but marked dead."`);
  expect(chartsEnd(facts)).toBeCloseTo(11.5e9);
  expect(facts.timeline.lastTime).toBeGreaterThan(15e9);
});
