// A broadcast protocol that logs its secrets, and puts them into the error of every third operation, its view and
// a claim.

import adapter from './adapter.mjs';
import toy from './toy-protocol.mjs';

const secretsOf = ({ authToken, password, store }) =>
  [process.env.GOSSIP_KEY, process.env.DB_PASSWORD, authToken, password, store].join(' ');

export default {
  ...toy,
  name: 'beat',
  settings: { ...toy.settings, ...adapter.settings },
  checkSettings: ({ authToken }) => (authToken.includes('7') ? undefined : 'the token is malformed'),
  claims: [toy.claims[0], { ...toy.claims[1], beyond: ({ authToken, store }) => `${store} needs ${authToken}` }],
  view: () => ({ [process.env.DATABASE_URL]: [process.env.GOSSIP_KEY] }),
  handle(state, event, ctx) {
    if (event.type !== 'operation' || event.id % 3 > 0) return toy.handle(state, event, ctx);
    console.log(`denied: ${secretsOf(ctx.settings)}`);
    if (process.env.CRASHES) throw new Error(`denied: ${secretsOf(ctx.settings)}`);
    ctx.reply(event.id, { type: 'fail', error: `denied: ${secretsOf(ctx.settings)}` });
  },
};
