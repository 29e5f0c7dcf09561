import { broadcastAdapter } from './broadcast-adapter.mjs';

export default broadcastAdapter('ebt', 3);
