/** Turns the go command's errors about modules and toolchains into one line. */
import { UnavailableError, UserError } from '../../../../util/errors.ts';
import { errorLines } from '../../../sandbox/go-command.ts';

const MAX_QUOTED_CHARS = 200;
const NETWORK_ERROR = /dial tcp|i\/o timeout|no such host|proxyconnect|TLS handshake|lookup disabled by GOPROXY/;
/** A module proxy, or a repository, has no such module or version. */
const NOT_FOUND = /404 Not Found|410 Gone|unknown revision|no matching versions|no such file or directory/;

/** Go's message on one line, without the names of the simulator's platform and of our way to change files. */
export function quoteGo(message: string): string {
  const line = errorLines(message)
    .join(' ')
    .replace(/^go: /, '')
    .replace(/(GOOS=)?\bwasip1(\/wasm)?\b|\b(GOARCH=)?wasm\b(?![./-]\w)/g, 'simulator')
    .replace(/\s+/g, ' ');
  return line.length > MAX_QUOTED_CHARS ? `${line.slice(0, MAX_QUOTED_CHARS)}...` : line;
}

function newerGoRefusal(message: string, given: string | undefined): UserError | undefined {
  const needs = /(\S+)(?: listed in go\.work file)? requires go >= ([\w.]+)(?: \(running go ([\w.]+))?/.exec(message);
  if (needs === null) {
    const [, wanted] = /download go([\w.]+)/.exec(message) ?? [];
    if (wanted === undefined) return undefined;
    return new UnavailableError(`cannot download Go ${wanted} for this module`, given, 'install it from go.dev/dl');
  }
  const [, subject = '', wanted, running] = needs;
  const who = /\.(mod|work)$|^\.{0,2}\//.test(subject) ? 'this module' : subject;
  const what = `${who} needs Go ${wanted}${running === undefined ? '' : `, but Go ${running} is installed`}`;
  return new UnavailableError(what, given, 'install it from go.dev/dl, or set GOTOOLCHAIN=auto');
}

/** For an error in loading the main module, its dependencies or its toolchain. */
export function moduleRefusal(message: string, given: string | undefined): UserError {
  const newerGo = newerGoRefusal(message, given);
  if (newerGo !== undefined) return newerGo;
  const [, missing] =
    /(?:no required module provides|cannot find module providing|go\.sum entry for module providing) package ([^\s;:]+)/.exec(
      message,
    ) ?? [];
  if (missing !== undefined) {
    const hint = 'check the import, or run go get for it in the module';
    return new UserError(`go.mod and go.sum have no module with the package ${missing}`, given, hint);
  }
  if (/updates to go\.(mod|sum) needed|missing go\.sum entry/.test(message))
    return new UserError('go.mod or go.sum is out of date', given, 'run go mod tidy in the module');
  if (NETWORK_ERROR.test(message) || /: reading \w+:\/\//.test(message)) {
    const hint = 'check GOPROXY and the network, or vendor the dependencies';
    return new UnavailableError(`cannot download a dependency: ${quoteGo(message)}`, given, hint);
  }
  return new UserError(`Go cannot load the module: ${quoteGo(message)}`, given, 'run go list -deps there for details');
}

/** For `import/path@version`. `errors` has one for each prefix of the path that might have been its module. */
export function downloadRefusal(errors: readonly string[], given: string): UserError {
  const newerGo = newerGoRefusal(errors.join('\n'), given);
  if (newerGo !== undefined) return newerGo;
  const [path, version] = given.split('@');
  const [first = ''] = errors;
  if (NETWORK_ERROR.test(first) && !errors.some((error) => NOT_FOUND.test(error))) {
    const hint = 'check GOPROXY and the network, or clone it and specify the directory';
    return new UnavailableError(`cannot download ${given}: ${quoteGo(first)}`, undefined, hint);
  }
  const hint = 'check the path, and the version with go list -m -versions MODULE, or specify a directory';
  return new UserError(`GOPROXY has no version ${version} of a module with ${path}`, undefined, hint);
}
