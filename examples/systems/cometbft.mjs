/**
 * An adapter for CometBFT with its example application. Every member is a validator, and a broadcast is a transaction.
 *
 *   npx --no hearsay nemesis --system ./node_modules/hearsay/examples/systems/cometbft.mjs --partition --byzantine 1
 */
import { createHash, generateKeyPairSync } from 'node:crypto';

function newIdentity() {
  const { d, x } = generateKeyPairSync('ed25519', { privateKeyEncoding: { format: 'jwk' } }).privateKey;
  const [seed, publicKey] = [d, x].map((part) => Buffer.from(part, 'base64url'));
  return {
    address: createHash('sha256').update(publicKey).digest('hex').slice(0, 40),
    pub_key: { type: 'tendermint/PubKeyEd25519', value: publicKey.toString('base64') },
    priv_key: { type: 'tendermint/PrivKeyEd25519', value: Buffer.concat([seed, publicKey]).toString('base64') },
  };
}

/** @type {import('hearsay/system').Adapter<{}, Omit<import('hearsay/system').MemberClient, 'view'>>} */
export default {
  name: 'cometbft',
  program: 'cometbft',
  install: 'run go install github.com/cometbft/cometbft/cmd/cometbft@v0.40.1',
  versionFlag: 'version',
  startsTogether: true,
  hasFixedMembers: true,
  workloads: ['broadcast'],
  broadcast: 'total-order',
  maxByzantine: (n) => Math.floor((n - 1) / 3),

  prepareCluster({ members }) {
    const identities = Object.fromEntries(members.map(({ name }) => [name, newIdentity()]));
    // The application takes 1 from a validator's power for each double vote, and panics once there is none left.
    const validators = members
      .filter(({ isAdded }) => !isAdded)
      .map(({ name }) => ({ pub_key: identities[name].pub_key, power: '1000' }));
    return { identities, genesis: { chain_id: 'hearsay', genesis_time: new Date().toISOString(), validators } };
  },

  command: ({ name, address, others, prepared: { identities, genesis } }) => ({
    args: ['start', '--home=.', '--proxy_app=persistent_kvstore'],
    initialFiles: {
      'config/genesis.json': JSON.stringify(genesis),
      'config/node_key.json': JSON.stringify(identities[name]),
      'config/priv_validator_key.json': JSON.stringify(identities[name]),
      // The validator records its last vote here, so that it casts no other after a restart.
      'data/priv_validator_state.json': '{"height":"0","round":0,"step":0}',
    },
    files: {
      'config/config.toml': `moniker = "${name}"
[rpc]
laddr = "tcp://${address}:26657"
[p2p]
laddr = "tcp://${address}:26656"
persistent_peers = "${others.map((other) => `${identities[other.name].address}@${other.address}:26656`)}"
pex = false
addr_book_strict = false
# About a third of the defaults, so that a short run has many blocks.
[consensus]
timeout_propose = "1s"
timeout_prevote = "300ms"
timeout_precommit = "300ms"
timeout_commit = "300ms"
`,
    },
  }),

  connect({ address }) {
    const call = async (method, params = {}) => {
      const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
      const request = { method: 'POST', body, signal: AbortSignal.timeout(4000) };
      const { result, error } = await (await fetch(`http://${address}:26657`, request)).json();
      if (error) throw new Error(error.data);
      return result;
    };
    const blocks = [];
    return {
      async operate(_, value) {
        // The application accepts only KEY=VALUE, without further separators.
        const { code } = await call('broadcast_tx_sync', { tx: btoa(`${encodeURIComponent(value)}=1`) });
        return code === 0 ? { type: 'ok' } : { type: 'fail', error: `code ${code}` };
      },
      async deliveries() {
        const { response } = await call('abci_info');
        for (let index = blocks.length; index < Number(response.last_block_height ?? 0); index++) {
          const { block } = await call('block', { height: `${index + 1}` });
          blocks[index] = block.data.txs.map((tx) => decodeURIComponent(atob(tx).split('=')[0]));
        }
        return blocks.flat();
      },
      close() {},
    };
  },

  // After a partition, TCP may wait as long again before it retransmits, and peers redial only every 5 to 8 s.
  bounds: () => ({ deliveryMs: 30_000 }),
  usualMembers: 4,
  usualTimeMs: 20_000,
};
