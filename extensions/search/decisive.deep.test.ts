// @module-tag slow
import { expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { protocols } from '../../impl/registry.ts';
import { SUITE } from '../../impl/suite.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import { runBatch } from './batch.ts';
import { DEFAULT_SPACE } from './generate/generate-trial.ts';
import { missedClaims } from './tested-claims.ts';

const DEPENDENCIES = { catalog: PLAN_CATALOG, nemeses: NEMESES, deps: { ...ANALYZER_DEPENDENCIES, protocols } };

it.each([
  [SUITE, 'drawn', 'm7', 60],
  [['akka'], 'drawn', 'a', 60],
  [['cassandra'], 'production', 'a', 50],
  [['consensus'], 'production', 'a', 10],
] as const)(
  'a search of %j with %s settings judges every trial and tests every claim',
  (names, settings, seed, length) => {
    const space = { ...DEFAULT_SPACE, protocols: names, settings, deploys: true } as const;
    const trials = Array.from({ length }, (_, trial) => trial);
    const { unclear, groups, claims } = runBatch({ space, seed, trials, first: false }, DEPENDENCIES);
    expect([unclear, groups.map(({ summary }) => summary), missedClaims(claims)]).toEqual([[], [], []]);
  },
);
