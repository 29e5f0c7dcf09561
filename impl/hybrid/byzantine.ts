import type { Behaviours } from '../primitives/byzantine.ts';
import { mapBehaviours } from '../primitives/map-byzantine.ts';
import type { Items } from '../primitives/map-entry.ts';
import type { HybridMessage } from './messages.ts';
import type { HybridSettings } from './settings.ts';

/**
 * Applies `change` to the map entries in a push or a pull response (`compare`). `shelf` is the collection, `part` the
 * anti-entropy message.
 */
function rewriteMapItems(message: HybridMessage, change: (items: Items) => Items): HybridMessage {
  if (message.type === 'push') return { ...message, map: change(message.map) };
  if (message.type !== 'compare' || message.shelf !== 'map' || message.part.type !== 'entries') return message;
  return { ...message, part: { ...message.part, items: change(message.part.items) } };
}

export const hybridBehaviours: Behaviours<HybridMessage, HybridSettings> = mapBehaviours(rewriteMapItems);
