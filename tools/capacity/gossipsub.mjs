import { broadcastAdapter } from './broadcast-adapter.mjs';

export default broadcastAdapter('gossipsub', 5);
