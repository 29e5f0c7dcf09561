/**
 * Grafana's dskit as a protocol: the hash ring of Loki, Mimir and Tempo, on its memberlist store. Its glue is in
 * go/dskit.
 */
import { goPath } from '../build/overlay.ts';
import { createService, type Service } from '../service-protocol.ts';
import { dskitBounds, dskitClaims, dskitRetentionMs } from './claims.ts';
import { type DskitSettings, dskitFlags, dskitSettings } from './settings.ts';

/** `members` resolves to all members, like the headless service of a Helm chart. */
const FIXED_FLAGS = ['-ring.store=memberlist', '-memberlist.join=dns+members:7946', '-ingester.lifecycler.port=9095'];

const declaration: Service<DskitSettings> = {
  name: 'dskit',
  summary: "Grafana's dskit, the ring of Loki, Mimir and Tempo, in the simulator; needs Go",
  source: 'github.com/grafana/dskit v0.0.0-20260909113722-8b24b9af5808',
  role: 'membership',
  workloads: ['membership'],
  settings: dskitSettings,
  converges: true,
  claims: dskitClaims,
  bounds: dskitBounds,
  retentionMs: dskitRetentionMs,
  // Kubernetes' default grace period.
  leaveMs: 30_000,
  command: ({ settings, isForeign }) => ({
    args: [...FIXED_FLAGS, ...dskitFlags(settings, isForeign ? 'foreign' : 'ours')],
  }),
};

export const dskit = createService(declaration, () => ({
  package: goPath('dskit'),
  module: 'github.com/grafana/dskit',
  cover: ['kv/memberlist', 'ring'].map((name) => `github.com/grafana/dskit/${name}`),
}));
