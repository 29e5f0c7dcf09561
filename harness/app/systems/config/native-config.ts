/** Reads `--config` through a system's adapter. */

import type { ConfigTaken } from '../../../../domain/model/system.ts';
import type { SystemWith } from '../../../../domain/model/systems/system-capabilities.ts';
import { excerpt, UserError } from '../../../../util/errors.ts';
import type { NativeConfig } from '../../subjects/subject.ts';
import { readConfigSources } from './config-sources.ts';
import { importSources, mergeOmitted, readOrReject } from './import-sources.ts';
import { flagsAsLines } from './server-flags/server-flags.ts';
import type { ConfigReader } from './start-sources.ts';

/** Undefined if the adapter reads no configuration. */
export function nativeConfigOf(system: SystemWith<'configImport'>): NativeConfig | undefined {
  const { name, ownFlag, configFile = `the file with the settings of ${name}` } = system;
  const readConfig = system.readConfig?.bind(system);
  if (readConfig === undefined) return undefined;
  const commandLine = ownFlag === undefined ? system.commandLine : flagsAsLines(name, ownFlag);
  return {
    read: (path, version) =>
      importConfig(path, {
        system: name,
        hint: `pass ${configFile}`,
        server: commandLine && { ...commandLine, name },
        takesFlags: ownFlag !== undefined,
        read: (text, files) => readConfig(text, files, version),
      }),
  };
}

/** All starts of the server in the file must amount to the same configuration. */
function importConfig(path: string, reader: ConfigReader): Required<ConfigTaken> & { label: string } {
  const starts = readOrReject(path, reader, () => readConfigSources(path, reader));
  const configured = starts.filter(({ sources }) => sources.length > 0);
  const configs = (configured.length > 0 ? configured : starts).map((start) => ({
    ...start,
    ...importSources(start, reader),
  }));
  const [first] = configs;
  if (first === undefined)
    throw new UserError(
      `the configuration file cannot be read: it passes no flags to ${reader.system}`,
      path,
      reader.hint,
    );
  const effects = configs.map(({ settings, lines }) =>
    JSON.stringify([Object.entries(settings).sort(), lines.toSorted()]),
  );
  if (new Set(effects).size > 1) {
    const names = [...new Set(configs.flatMap(({ name }) => (name ? `#${excerpt(name)}` : [])))];
    const hint = names.length > 1 ? `add one to the path: ${names.join(', ')}` : 'keep one start';
    throw new UserError(`the file starts ${reader.system} with different settings`, path, hint);
  }
  return { ...first, left: mergeOmitted([...configs, ...starts]) };
}
