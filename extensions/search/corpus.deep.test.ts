/**
 * Regression corpus: each plan in corpus/ once violated a property and was shrunk. With its seeded bug it must still
 * violate that property, and the correct protocol must pass. See corpus/README.md.
 */
// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../harness/plan/check-plan.ts';
import { parsePlan } from '../../harness/plan/read-plan.ts';
import { mutantProtocol } from '../../harness/test/e2e/mutant-protocol.testkit.ts';
import { MUTANTS, RARE_MUTANTS, READABLE_SIZE, sizeAllowanceOf } from '../../harness/test/e2e/mutants.testkit.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { protocols } from '../../impl/registry.ts';
import { violatedBy } from './shrink/oracle.testkit.ts';
import { behaviourLookup, quickSettings } from './shrink/oracle.ts';
import { shrink } from './shrink/shrink.ts';
import { withSwaps } from './swaps.testkit.ts';
import { runTrial } from './trial.ts';

const CORPUS_DIR = fileURLToPath(new URL('../../corpus/', import.meta.url));

interface Entry {
  /** The violated property. */
  readonly property: string;
  /** The seeded bug that violates it (harness/test/e2e/mutants.testkit.ts); null if the protocol itself does. */
  readonly bug: string | null;
  /** The protocol that passes: the fixed version, or the real counterpart of a textbook protocol. */
  readonly stands: string;
  readonly note: string;
  readonly plan: Plan;
}

const ENTRIES = readdirSync(CORPUS_DIR)
  .filter((file) => file.endsWith('.json'))
  .sort()
  .map((file) => {
    const entry = JSON.parse(readFileSync(`${CORPUS_DIR}${file}`, 'utf8')) as Entry;
    return { file, ...entry, plan: withMissingSettings(entry.plan) };
  });

/** Fills in settings added since the plan was stored, with their values in the quick profile. */
function withMissingSettings(plan: Plan): Plan {
  const defaults = quickSettings(protocols);
  return {
    ...plan,
    channels: plan.channels.map((channel) => ({
      ...channel,
      settings: { ...defaults(channel.protocol), ...channel.settings },
    })),
  };
}

/** Returns the protocols, with the entry's seeded bug applied if it has one. */
async function buggyProtocols({ bug }: Entry): Promise<ReadonlyMap<string, AnyProtocol>> {
  if (bug === null) return protocols;
  const protocol = await mutantProtocol(bug);
  return withSwaps(protocols, { [protocol.name]: protocol });
}

/** Returns the entry's plan with any textbook protocol replaced by the correct one. */
function withCorrectProtocol({ plan, stands }: Entry): Plan {
  const settings = quickSettings(protocols)(stands) ?? {};
  const isTextbook = (name: string): boolean => name.startsWith('textbook/');
  return {
    ...plan,
    channels: plan.channels.map((channel) =>
      isTextbook(channel.protocol) ? { ...channel, protocol: stands, settings } : channel,
    ),
  };
}

describe.each(ENTRIES)('$file', (entry) => {
  it('is a valid plan of readable size, with a note', async () => {
    await parsePlan(JSON.stringify(entry.plan), entry.file, PLAN_CATALOG);
    expect(entry.note).toMatch(/\w{3}/);
    for (const part of ['faults', 'operations', 'members'] as const) {
      const needed = sizeAllowanceOf(entry.bug ?? '', entry.property)?.[part];
      // A bug that needs more than the READABLE size declares the exact count.
      if (needed !== undefined) expect(entry.plan[part], part).toHaveLength(needed);
      else expect(entry.plan[part].length, part).toBeLessThanOrEqual(READABLE_SIZE[part]);
    }
  });

  it('still violates its property', async () => {
    const deps = { ...ANALYZER_DEPENDENCIES, protocols: await buggyProtocols(entry) };
    expect(violatedBy(entry.plan, deps, PLAN_CATALOG)).toContain(entry.property);
  });

  it('passes with the correct protocol', () => {
    const plan = withCorrectProtocol(entry);
    checkPlan(plan, PLAN_CATALOG, entry.file);
    const found = runTrial(plan, ANALYZER_DEPENDENCIES).properties.filter(({ verdict }) => verdict === 'invalid');
    expect(found.map(({ name, reason }) => `${name}: ${reason}`)).toEqual([]);
  });

  it('cannot be shrunk any further', async () => {
    const known = await buggyProtocols(entry);
    const deps = { ...ANALYZER_DEPENDENCIES, protocols: known };
    const { plan } = shrink({
      plan: entry.plan,
      fails: (candidate) => violatedBy(candidate, deps, PLAN_CATALOG).includes(entry.property),
      defaultSettings: quickSettings(known),
      behavioursOf: behaviourLookup(known),
      maxRuns: 2000,
    });
    expect(plan).toEqual(entry.plan);
  });
});

/** Naive protocols that are merely inefficient and violate no property. */
const WASTEFUL = ['textbook/hybrid'];

it('the corpus has a plan for each seeded bug and each unsafe textbook protocol', () => {
  const named = new Set(ENTRIES.map(({ bug, plan }) => bug ?? plan.channels[0]?.protocol));
  const wanted = [
    ...[...MUTANTS, ...RARE_MUTANTS].map((bug) => bug.name),
    ...[...protocols.keys()].filter((name) => name.startsWith('textbook/') && !WASTEFUL.includes(name)),
  ];
  expect(wanted.filter((name) => !named.has(name))).toEqual([]);
});
