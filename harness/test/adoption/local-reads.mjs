// deliveries.mjs, which also declares that its reads are local.
import adapter from './deliveries.mjs';

export default {
  ...adapter,
  workloads: ['membership', 'register', 'broadcast'],
  hasLocalReads: true,
  bounds: () => ({ convergenceMs: 5000, deliveryMs: 3000, detectionMs: 5000 }),
  timers: [2000],
};
