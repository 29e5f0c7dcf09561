// adapter.mjs without outage probes.
import adapter from './adapter.mjs';

export default { ...adapter, probing: false };
