// adapter.mjs for members that serve 20 operations a second, one at a time.
import { setTimeout as sleep } from 'node:timers/promises';
import adapter from './adapter.mjs';

export default {
  ...adapter,
  connect(member) {
    const client = adapter.connect(member);
    let queue = Promise.resolve();
    return {
      ...client,
      operate(f, value) {
        queue = queue.then(() => sleep(50));
        return queue.then(() => client.operate(f, value));
      },
    };
  },
};
