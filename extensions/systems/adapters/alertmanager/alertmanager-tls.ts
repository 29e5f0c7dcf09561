/**
 * Alertmanager's files for TLS (https.md in its docs): what a user's files turn on, and the equivalent for a member of a run.
 */

import type { ConfigTaken, Member } from '../../../../domain/model/system.ts';
import { NO_EFFECT, REPLACED } from '../../../../harness/adapters/config-rules.ts';
import { certificatesOf } from '../shared/run-certificates.ts';

/** Whose certificate is verified in a connection between members. */
export type TlsVerification = 'both' | 'server' | 'client' | 'none';

type Sections = { readonly [section: string]: { readonly [key: string]: unknown } | null };
type Taken = Omit<ConfigTaken, 'lines'>;

export const GOSSIP_TLS_FILE = 'gossip-tls.yml';

const CERTIFICATE_KEY = /^((cert|key|ca|client_ca)(_file)?|server_name|client_allowed_sans)$/;
/** Members negotiate TLS 1.3, whose cipher suites Go does not let anyone configure. */
const OLDER_VERSIONS_KEY = /^(min_version|cipher_suites|prefer_server_cipher_suites)$/;

function parseSections(flag: string, text: string): Sections {
  // Loaded on first use: drivers and simulations load this module too, and read no files.
  const document = (require('yaml') as typeof import('yaml')).parseDocument(text);
  // The parser's messages quote the file, which may have secrets.
  if (document.errors.length > 0) throw new Error(`the file of --${flag} is not valid YAML`);
  const sections = document.toJS() ?? {};
  if (typeof sections !== 'object' || Object.values(sections).some((section) => typeof section !== 'object'))
    throw new Error(`the file of --${flag} must consist of sections, such as tls_server_config`);
  return sections;
}

/** `text` is undefined if the file was not found. */
export function readGossipTls(flag: string, text: string | undefined): Taken {
  const left: Record<string, string> = { [flag]: REPLACED };
  if (text === undefined)
    return { settings: { tls: true }, left: { ...left, 'TLS options': 'file not found, mutual TLS assumed' } };
  const { tls_server_config: server, tls_client_config: client } = parseSections(flag, text);
  if (!server) throw new Error(`the file of --${flag} has no tls_server_config`);
  const hasClientCertificate = Boolean(client?.cert_file ?? client?.cert);
  const verifiesClient = /Verify/.test(String(server.client_auth_type)) && hasClientCertificate;
  const verifiesServer = !/^(true|yes|on)$/i.test(String(client?.insecure_skip_verify));
  const isEquivalent = (key: string, value: unknown): boolean => {
    if (key === 'max_version') return value === 'TLS13';
    if (key === 'client_auth_type') return verifiesClient || value === 'NoClientCert';
    return key === 'insecure_skip_verify' || CERTIFICATE_KEY.test(key) || OLDER_VERSIONS_KEY.test(key);
  };
  for (const [key, value] of [server, client ?? {}].flatMap(Object.entries))
    if (value && !isEquivalent(key, value)) left[key] = 'gossip uses the default of this TLS option';
  const tlsVerify = verifiesServer ? (verifiesClient ? 'both' : 'server') : verifiesClient ? 'client' : 'none';
  return { settings: { tls: true, ...(tlsVerify !== 'both' && { tlsVerify }) }, left };
}

/** The file concerns only clients. Its `http_server_config` has response headers, and HTTP/2, which needs TLS. */
export function readWebConfig(flag: string, text: string | undefined): Taken {
  const isEmpty =
    text !== undefined &&
    Object.entries(parseSections(flag, text)).every(
      ([name, section]) => name === 'http_server_config' || Object.keys(section ?? {}).length === 0,
    );
  return { left: { [flag]: isEmpty ? NO_EFFECT : 'clients use plain HTTP without a password' } };
}

export function gossipTlsFiles(member: Member, verify: TlsVerification = 'both'): Record<string, string> {
  const { ca, cert, key } = certificatesOf(member);
  const own = { cert_file: 'cert.pem', key_file: 'key.pem' };
  const clientAuth = { client_auth_type: 'RequireAndVerifyClientCert', client_ca_file: 'ca.pem' };
  const config = {
    tls_server_config: { ...own, ...((verify === 'both' || verify === 'client') && clientAuth) },
    tls_client_config: { ...own, ca_file: 'ca.pem', insecure_skip_verify: verify === 'client' || verify === 'none' },
  };
  return { [GOSSIP_TLS_FILE]: JSON.stringify(config), 'ca.pem': ca, 'cert.pem': cert, 'key.pem': key };
}
