// Lists the packages that esbuild has bundled. An audit of a user's lock file does not see them.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = import.meta.dirname;
const read = (directory, file) => readFileSync(join(root, directory, file), 'utf8');

function manifestIn(directory) {
  const { name, version, license, licenses, repository } = JSON.parse(read(directory, 'package.json'));
  return { directory, name, version, license: license ?? licenses?.[0]?.type, repository };
}

function packagesIn(results) {
  const files = results.flatMap(({ metafile }) => Object.keys(metafile.inputs));
  const directories = new Set(files.flatMap((file) => file.match(/^(?!\().*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []));
  return [...directories].sort().map(manifestIn);
}

/**
 * Returns the licence texts of the packages in these bundles. A package that ships none is listed with the licence's
 * name and its repository.
 */
export function licensesOf(results) {
  const sections = packagesIn(results).map(({ directory, name, version, license, repository }) => {
    const texts = readdirSync(join(root, directory)).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
    const body =
      texts.length > 0
        ? texts.map((file) => read(directory, file)).join('\n')
        : `The package has no licence file; see ${repository?.url ?? repository}`;
    return `=== ${name} ${version} (${license})\n\n${body.trim()}\n`;
  });
  return sections.join('\n');
}

function componentOf({ name, version, license }, type = 'library') {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
  return { type, 'bom-ref': purl, name, version, purl, ...(license && { licenses: [{ expression: license }] }) };
}

/** Returns a CycloneDX document. It has no time or serial number, so that equal sources give equal archives. */
export function sbomOf(results) {
  // One version of a package can be installed in several directories.
  const components = new Map(packagesIn(results).map((each) => [`${each.name}@${each.version}`, componentOf(each)]));
  const metadata = { component: componentOf(manifestIn('.'), 'application') };
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata,
    components: [...components.values()],
  };
  return `${JSON.stringify(sbom, null, 1)}\n`;
}
