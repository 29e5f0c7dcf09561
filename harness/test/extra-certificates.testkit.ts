/**
 * If NODE_EXTRA_CA_CERTS is set, Node parses all root certificates at each start, which takes several times as long as
 * the start itself. The tests start thousands of Node processes, and only package managers need those certificates.
 */

/** Global test setup: hides the variable from the tests. */
export function setup(): void {
  const extra = process.env.NODE_EXTRA_CA_CERTS;
  if (extra !== undefined) process.env.HEARSAY_TEST_CA_CERTS = extra;
  delete process.env.NODE_EXTRA_CA_CERTS;
}

/** Returns the environment that gives the certificates back to a program that downloads. */
export function extraCertificates(): Record<string, string> {
  const extra = process.env.HEARSAY_TEST_CA_CERTS;
  return extra === undefined ? {} : { NODE_EXTRA_CA_CERTS: extra };
}
