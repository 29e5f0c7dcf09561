/** Bundles custom protocols for pods, which cannot see local files. */
import { bundleAdapter } from '../../../harness/clusters/common/bundle-adapter.ts';
import { protocolsVariable } from '../../../harness/clusters/common/protocols-variable.ts';

/**
 * Returns one bundle per protocol, keyed by file name, and the environment that makes a member in the same directory
 * load them.
 */
export async function bundleCustomProtocols(paths: readonly string[]): Promise<{
  readonly files: Readonly<Record<string, string>>;
  readonly environment: Readonly<Record<string, string>>;
}> {
  const bundles = await Promise.all(paths.map(bundleAdapter));
  const files = Object.fromEntries(bundles.map((text, index) => [`protocol-${index}.mjs`, text]));
  return { files, environment: paths.length === 0 ? {} : protocolsVariable(Object.keys(files)) };
}
