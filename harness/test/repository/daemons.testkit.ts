/** Projects whose output is written by a daemon that the user already runs, which no overlay reaches. */
import { type BuildSystem, moduleOf } from './build-systems.testkit.ts';

/** Makes the image `tools` from a static busybox. */
export const IMPORT_TOOLS = `(cd "$(mktemp -d)" && trap "rm -r $PWD" EXIT && mkdir bin && cp "$(command -v busybox)" bin
for name in sh cp cat sleep mkdir; do ln -s busybox bin/$name; done; tar -c . | docker import - tools)`;

/** Compiles the directory that a request names, unless the object is newer than the source. */
const COMPILER = `const fs = require('fs'), { resolve } = require('path');
const time = (file) => fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
const server = require('http').createServer(({ url }, response) => {
  const [source, object] = [resolve(url, 'copies.txt'), resolve(url, process.argv[2], 'object')];
  if (time(source) > time(object)) fs.cpSync(source, object);
  response.end(fs.readFileSync(object));
});
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
setTimeout(process.exit, 3_600_000);
`;

const CLIENT = `require('http').get({ host: '127.0.0.1', port: process.argv[2], path: process.cwd(), agent: false }, (response) => response.pipe(process.stdout));`;

const source = (copies: number) => ({ 'copies.txt': moduleOf(copies) });

export const DAEMONS: Readonly<Record<string, BuildSystem>> = {
  'a compiler daemon': {
    source,
    escapesOverlay: true,
    project: (directory = 'target') => ({
      files: { 'compiler.cjs': COMPILER, 'client.cjs': CLIENT },
      setUp: `node compiler.cjs ${directory} > "$TMPDIR/port" 2>&1 & echo $! > "$TMPDIR/pid"
timeout 60 sh -c 'until [ -s "$TMPDIR/port" ]; do sleep 0.1; done'`,
      build: 'node client.cjs "$(cat "$TMPDIR/port")"',
      tearDown: 'kill "$(cat "$TMPDIR/pid")"',
    }),
  },
  Compose: {
    source,
    needsEngine: true,
    escapesOverlay: true,
    project: (directory = 'objects') => ({
      files: {
        // The shell of busybox may compare whole seconds.
        'compose.yaml': `services:
  db: { image: tools, network_mode: none, command: sleep 3600, stop_signal: SIGKILL, volumes: ['./notes:/notes:ro'] }
  builder:
    image: tools
    network_mode: none
    depends_on: [db]
    volumes: ['.:/src', '${directory}:/objects']
    command: sh -c '[ /objects/copies -nt /src/copies.txt ] || cp /src/copies.txt /objects/copies; cat /objects/copies'
volumes: { objects: {} }
`,
      },
      setUp: IMPORT_TOOLS,
      build: 'docker-compose --progress quiet run --rm -T builder',
    }),
  },
};
