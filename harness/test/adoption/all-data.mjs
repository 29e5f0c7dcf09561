// adapter.mjs for a service that declares that every member has all data.
import adapter from './adapter.mjs';

export default { ...adapter, connect: (member) => ({ ...adapter.connect(member), holdsAllData: true }) };
