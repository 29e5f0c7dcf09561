// Servers list everyone and hold the data. Workers list only the servers, and fail if a client asks them.
import adapter from './adapter.mjs';

export default {
  ...adapter,
  groups: { server: { members: 2 }, worker: { members: 2, lists: ['server'], servesClients: false } },
};
