/** Reads a real system's version by running its program in an image. */
import { randomBytes } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { Installation } from '../../../../domain/model/systems/system-capabilities.ts';
import { connectEngine } from '../engine/engine.ts';
import { labelsOf } from '../engine/labels.ts';
import { findProgramInImage } from './system-image.ts';

/** Generous, because the engine may be busy and container startup takes longer than the program itself. */
const TIMEOUT_MS = 20_000;

/** Returns the program's stdout for its version flag. Rejects if the engine, the image or the program is missing. */
export async function readImageVersion(system: Installation, image: string, host: string | undefined): Promise<string> {
  const { versionFlag } = system;
  if (versionFlag === undefined) return '';
  const engine = await connectEngine(host);
  const run = randomBytes(4).toString('hex');
  const container = await engine.createContainer({
    Image: image,
    Entrypoint: [await findProgramInImage(engine, image, system, run)],
    Cmd: [versionFlag],
    Labels: labelsOf(run, 'helper'),
    HostConfig: { NetworkMode: 'none', LogConfig: { Type: 'none', Config: {} } },
  });
  // Removing the container also ends the output stream.
  const remove = () => container.remove({ v: true, force: true }).catch(() => undefined);
  const timer = setTimeout(remove, TIMEOUT_MS);
  try {
    const stream = await container.attach({ stream: true, stdout: true, stderr: true });
    const [stdout, stderr] = [new PassThrough({ encoding: 'utf8' }), new PassThrough()];
    engine.modem.demuxStream(stream, stdout, stderr);
    stderr.resume();
    let output = '';
    stdout.on('data', (text: string) => (output += text));
    await container.start();
    await finished(stream, { writable: false });
    return output;
  } finally {
    clearTimeout(timer);
    await remove();
  }
}
