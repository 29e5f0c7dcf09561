// adapter.mjs for a service whose data need not converge, nor be what clients wrote.
import adapter from './adapter.mjs';

export default {
  ...adapter,
  skipDataChecks: { convergence: 'separate caches', 'phantom-values': 'values are hashed' },
};
