// Members know each other only by their leases in a database.
import adapter from './adapter.mjs';

export default {
  ...adapter,
  settings: { ...adapter.settings, discovery: { ...adapter.settings.discovery, default: 'database' } },
  dependsOn: { database: { program: 'node', port: 5000, command: adapter.inImage.command } },
  usualMembers: 3,
};
