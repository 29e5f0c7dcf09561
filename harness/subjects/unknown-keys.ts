/**
 * Finds misspelt keys in what a user's `command()` and `bounds()` return. Nothing else would, because nearly all keys
 * are optional.
 */

import type { MemberCommand } from '../../domain/model/system.ts';
import type { AnyDeclaration, Bounds } from '../../impl/protocol.ts';
import { didYouMean } from '../../util/did-you-mean.ts';
import { UserError } from '../../util/errors.ts';

const KEYS = {
  'command()': {
    args: true,
    environment: true,
    files: true,
    initialFiles: true,
    copies: true,
    logFiles: true,
  } satisfies Record<keyof MemberCommand, true>,
  'bounds()': {
    convergenceMs: true,
    detectionMs: true,
    refutationMs: true,
    deliveryMs: true,
    failoverMs: true,
    serviceMs: true,
    backInServiceMs: true,
  } satisfies Record<keyof Bounds, true>,
};

/** `name` is that of the protocol or system whose `method` has returned `result`. Throws a UserError. */
export function checkKeys(name: string, method: keyof typeof KEYS, result: unknown): void {
  if (typeof result !== 'object' || result === null) return;
  for (const key of Object.keys(result)) {
    if (Object.hasOwn(KEYS[method], key)) continue;
    const known = Object.keys(KEYS[method]);
    const abbreviated = known.find((candidate) => candidate.startsWith(key)) ?? key;
    const suggestion = didYouMean(abbreviated, known).trimEnd();
    const hint = suggestion === '' ? `use ${known.join(', ')}` : suggestion;
    throw new UserError(`${name}: ${method} returns an unknown key`, key, hint);
  }
}

/** Returns the declaration's `bounds`, with a check of each result. */
export function checkedBounds(declaration: AnyDeclaration): AnyDeclaration['bounds'] {
  return (settings, conditions) => {
    const bounds = declaration.bounds(settings, conditions);
    checkKeys(declaration.name, 'bounds()', bounds);
    return bounds;
  };
}
