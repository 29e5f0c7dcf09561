/**
 * TLS of the Consul agents that hearsay starts. It is written with the top-level keys, which versions with the `tls`
 * block accept too.
 */
import type { Member } from '../../../../domain/model/system.ts';
import { certificatesOf } from '../shared/run-certificates.ts';
import type { AgentKeys } from './consul-file.ts';

export const CA_FILE = 'ca.pem';
const [CERT_FILE, KEY_FILE] = ['cert.pem', 'key.pem'];
export const HTTPS_PORT = 8501;

/** Matches the imported keys that `tlsKeys` replaces. */
export const TLS_KEY = /^(tls\.|tls_min|tls_cipher|verify_|auto_encrypt\.)/;

/** Follows `buildTLSConfig` and `applyDeprecatedTLSConfig`. */
const tlsValue = (file: AgentKeys, key: string, listener: 'internal_rpc' | 'https' = 'internal_rpc'): unknown =>
  file[`tls.${listener}.${key}`] ??
  file[`${key}_${listener.replace('internal_', '')}`] ??
  file[`tls.defaults.${key}`] ??
  file[key];

/** Returns whether the agent's outgoing RPC uses TLS, or undefined if the file does not say. */
export function encryptsRpc(file: AgentKeys): boolean | undefined {
  const flags = [tlsValue(file, 'verify_outgoing'), tlsValue(file, 'verify_server_hostname'), file['auto_encrypt.tls']];
  return flags.every((flag) => flag === undefined) ? undefined : flags.includes(true);
}

/** The run's certificates have ECDSA keys, so a list of RSA suites becomes one of the same ciphers for ECDSA. */
export const forEcdsa = (suites: string): string =>
  suites.includes('ECDSA') ? suites : suites.replace(/TLS_(ECDHE_)?RSA_(?=WITH_(AES|CHACHA))/g, 'TLS_ECDHE_ECDSA_');

const hasAutoEncrypt = (file: AgentKeys): boolean =>
  file['auto_encrypt.tls'] === true || file['auto_encrypt.allow_tls'] === true;

/** With auto_encrypt, client agents have certificates of Consul's own CA, which hearsay cannot verify. */
export const isReachedByHttps = (file: AgentKeys): boolean =>
  file['ports.https'] === HTTPS_PORT && !hasAutoEncrypt(file);

/**
 * Returns an agent's TLS keys. `isOn` is the setting `tls`, which overrides the file's verification of RPC where they
 * disagree.
 */
export function tlsKeys(file: AgentKeys, isOn: boolean, isServer: boolean): AgentKeys {
  const isOverridden = isOn !== (encryptsRpc(file) ?? false);
  const isAuto = hasAutoEncrypt(file) && (isOn || !isOverridden);
  if (!isOn && !isAuto && file.ca_file === undefined && file['ports.https'] !== HTTPS_PORT) return {};
  const version = tlsValue(file, 'tls_min_version');
  const outgoing = {
    ca_file: CA_FILE,
    verify_outgoing: isOn,
    verify_server_hostname: isOverridden ? isOn : tlsValue(file, 'verify_server_hostname'),
    tls_min_version: version === 'TLS_AUTO' ? undefined : version?.toString().replace('TLSv1_', 'tls1'),
    tls_cipher_suites: /3$/.test(String(version)) ? undefined : tlsValue(file, 'tls_cipher_suites'),
  };
  if (isAuto && !isServer) return { ...outgoing, 'auto_encrypt.tls': true };
  return {
    ...outgoing,
    cert_file: CERT_FILE,
    key_file: KEY_FILE,
    // Before 1.12 it wins over the next two.
    verify_incoming: isOverridden ? undefined : file.verify_incoming,
    verify_incoming_rpc: isOverridden ? isOn : tlsValue(file, 'verify_incoming'),
    verify_incoming_https: tlsValue(file, 'verify_incoming', 'https'),
    // Consul turns Connect on for its CA, whatever the file says.
    ...(isAuto && { 'auto_encrypt.allow_tls': true, 'connect.enabled': true }),
  };
}

/**
 * Returns the files that an agent's `keys` refer to. The certificate has the names that `consul tls cert create` gives
 * it.
 */
export function tlsFiles(member: Member, keys: AgentKeys): Record<string, string> {
  if (keys.ca_file === undefined) return {};
  const { server, datacenter = 'dc1', domain = 'consul' } = keys;
  const name = `${server ? 'server' : 'client'}.${datacenter}.${domain}`.toLowerCase().replace(/\.$/, '');
  const { ca, cert, key } = certificatesOf(member, [name, 'localhost']);
  return { [CA_FILE]: ca, [CERT_FILE]: cert, [KEY_FILE]: key };
}
