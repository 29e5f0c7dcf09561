/**
 * TLS for engine connections, configured like the docker CLI (Docker CLI reference, environment variables). TLS is
 * used, and the engine's certificate verified, if DOCKER_TLS_VERIFY is set or the address is https. DOCKER_CERT_PATH
 * (default: DOCKER_CONFIG or ~/.docker) contains ca.pem with the trusted CAs, and the client's cert.pem and key.pem.
 * Missing files are ignored; without ca.pem the default trust store is used.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../../../util/errors.ts';
import { configDirectoryOf, type DockerContext } from './contexts.ts';

export interface EngineTlsOptions {
  /** One entry per certificate, because Node reads only the first certificate of each string. */
  readonly ca: readonly string[] | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Splits PEM text into its certificates. Returns undefined if there are none. */
export function certificatesIn(text: string): readonly string[] | undefined {
  return text.match(CERTIFICATE) ?? undefined;
}

/**
 * Returns the TLS options for `url`, or undefined for plain HTTP. Throws UserError if the certificates are unusable.
 */
export function tlsOf(url: URL, environment: NodeJS.ProcessEnv): EngineTlsOptions | undefined {
  if (url.protocol !== 'https:' && !environment.DOCKER_TLS_VERIFY) return undefined;
  const certPath = environment.DOCKER_CERT_PATH;
  if (certPath && !existsSync(certPath)) {
    throw new UserError(
      'DOCKER_CERT_PATH is not a directory',
      certPath,
      'set it to the directory with ca.pem, cert.pem and key.pem',
    );
  }
  return readCertificates(certPath || configDirectoryOf(environment));
}

/** Like `tlsOf`, for a context, which ignores those variables. */
export function tlsOfContext({ tlsDirectory, skipsVerification }: DockerContext): EngineTlsOptions | undefined {
  const tls = readCertificates(tlsDirectory);
  return skipsVerification || (tls.ca ?? tls.cert) !== undefined ? tls : undefined;
}

function readCertificates(dir: string): EngineTlsOptions {
  const [ca, cert, key] = ['ca.pem', 'cert.pem', 'key.pem'].map((name) => readIfExists(join(dir, name)));
  if ((cert === undefined) !== (key === undefined)) {
    const [present, missing] = key === undefined ? ['cert.pem', 'key.pem'] : ['key.pem', 'cert.pem'];
    throw new UserError(`found ${present} for the Docker engine, but no ${missing}`, dir, 'put both in that directory');
  }
  const authorities = ca === undefined ? undefined : certificatesIn(ca);
  if (ca !== undefined && authorities === undefined) {
    throw new UserError('this file contains no certificate', join(dir, 'ca.pem'), 'use the PEM format');
  }
  return { ca: authorities, cert, key };
}

function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    throw new UserError(
      `cannot read a certificate for the Docker engine (${code})`,
      path,
      'make it readable by this user',
    );
  }
}

const UNKNOWN_SIGNER = 'its certificate was signed by an unknown authority';
const NO_TLS = 'it does not use TLS';
const ONLY_TLS = 'it requires TLS';

/** Descriptions keyed by Node or OpenSSL error code. */
const PROBLEMS: ReadonlyMap<string, string> = new Map([
  ['ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED', 'it requires a trusted client certificate'],
  ['ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE', 'it requires a trusted client certificate'],
  ['ERR_SSL_TLSV1_ALERT_UNKNOWN_CA', 'it requires a trusted client certificate'],
  ['ERR_SSL_SSL/TLS_ALERT_BAD_CERTIFICATE', 'it requires a trusted client certificate'],
  ['ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE', 'it requires a trusted client certificate'],
  ['SELF_SIGNED_CERT_IN_CHAIN', UNKNOWN_SIGNER],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', UNKNOWN_SIGNER],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', UNKNOWN_SIGNER],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', UNKNOWN_SIGNER],
  ['UNABLE_TO_GET_ISSUER_CERT', UNKNOWN_SIGNER],
  ['CERT_SIGNATURE_FAILURE', UNKNOWN_SIGNER],
  ['CERT_HAS_EXPIRED', 'its certificate has expired'],
  ['ERR_TLS_CERT_ALTNAME_INVALID', 'its certificate is for another host name'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', NO_TLS],
  ['ERR_SSL_PACKET_LENGTH_TOO_LONG', NO_TLS],
]);

/** Describes a connection error caused by TLS. Returns undefined for other errors. */
export function tlsProblemOf(error: Error): string | undefined {
  const { code, json } = error as NodeJS.ErrnoException & { readonly json?: unknown };
  // How an engine that expects TLS responds to a plain HTTP request.
  if (`${error.message} ${String(json)}`.includes('HTTP request to an HTTPS server')) return ONLY_TLS;
  return PROBLEMS.get(code ?? '');
}

/** Returns how to fix a problem from `tlsProblemOf`, or undefined if it is not a TLS problem. */
export function tlsHint(problem: string): string | undefined {
  if (problem === NO_TLS) return "unset DOCKER_TLS_VERIFY, or use the engine's TLS port";
  if (problem === ONLY_TLS)
    return 'set DOCKER_TLS_VERIFY=1, and DOCKER_CERT_PATH to the directory with the certificates';
  if (![...PROBLEMS.values()].includes(problem)) return undefined;
  return "set DOCKER_CERT_PATH to the directory with this engine's ca.pem, cert.pem and key.pem";
}
