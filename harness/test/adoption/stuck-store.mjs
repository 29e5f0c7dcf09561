// A correct service, but from 3 s on every request to n2 times out, as if its worker had died. Its view stays healthy.
import { setTimeout as sleep } from 'node:timers/promises';
import adapter from './deliveries.mjs';

export default {
  ...adapter,
  bounds: () => ({ convergenceMs: 4000, detectionMs: 4000, deliveryMs: 2000 }),
  connect(member) {
    const client = adapter.connect(member);
    let stuckAt = Infinity;
    const timeOut = () => sleep(1000).then(() => Promise.reject(new Error('timeout')));
    return {
      ...client,
      operate(...request) {
        if (member.name === 'n2') stuckAt = Math.min(stuckAt, performance.now() + 3000);
        return performance.now() < stuckAt ? client.operate(...request) : timeOut();
      },
    };
  },
};
