/**
 * A seeded bug stays invalid however its fault is written, and beside any harmless fault or claim. The protocol without
 * the bug stays valid.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { combineVerdicts } from '../../../domain/model/verdict.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { Scratch } from '../../host/scratch.ts';
import { resolveCall } from '../../library/resolve-options.ts';
import { prepareRun } from '../../library/run.ts';
import { BUGS, CORRECT, edited, type Fault, type Route, routesOf } from './bug-routes.testkit.ts';
import { runOnSim, seedCount } from './scenario.testkit.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());

const files = new Map<string, string>();

async function prepare(source: string, { options, claim }: Omit<Route, 'name'>, seed: string) {
  const text = claim === undefined ? source : edited(source, '  claims: [\n', `  claims: [${claim},`);
  const protocol = files.get(text) ?? join(scratch.path, `protocol-${files.size}.mjs`);
  if (!files.has(text)) writeFileSync(protocol, text);
  files.set(text, protocol);
  const all = { protocol, cluster: 'sim', members: 5, seed, ...options } as const;
  const call = await resolveCall({ kind: 'run', options: all, adapter: undefined }, undefined);
  const loaded = call.subject.registry.catalog.protocols.find(({ name }) => name === 'my-membership');
  return { plan: (await prepareRun(call)).plan, swap: { 'my-membership': loaded as AnyProtocol } };
}

/** Returns the routes that do not end with this verdict. */
async function routesOtherThan(expected: string, source: string, fault: Fault, seed: string): Promise<string[]> {
  const {
    atMs = 0,
    untilMs = 0,
    extendMs = 0,
  } = (await prepare(CORRECT, { options: fault }, seed)).plan.faults[0] ?? {};
  const wrong: string[] = [];
  for (const route of routesOf(fault, untilMs - atMs + extendMs)) {
    const { plan, swap } = await prepare(source, route, seed);
    const verdict = combineVerdicts(runOnSim(plan, { swap, useSwappedClaims: true }).properties);
    if (verdict !== expected) wrong.push(`${route.name}: ${verdict}`);
  }
  return wrong;
}

describe.each(Array.from({ length: seedCount(1, 5) }, (_, index) => `${index + 1}`))('with seed %s', (seed) => {
  it.each(BUGS)('a protocol that $name is invalid by every route', async ({ source, fault }) => {
    expect(await routesOtherThan('invalid', source, fault, seed)).toEqual([]);
  });

  it.each([...new Map(BUGS.map(({ fault }) => [JSON.stringify(fault), fault])).values()])(
    'the correct protocol is valid by every route of %j',
    async (fault) => expect(await routesOtherThan('valid', CORRECT, fault, seed)).toEqual([]),
  );
});
